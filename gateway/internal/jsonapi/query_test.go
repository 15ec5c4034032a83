package jsonapi

import "testing"

func TestNoParameterIsIgnored(t *testing.T) {
	t.Parallel()
	params := Params{Single: []string{"limit"}, Repeated: []string{"key"}}
	for query, want := range map[string]bool{
		"":                true,
		"limit=1":         true,
		"key=a&key=b":     true,
		"limit=1&limit=1": false,
		"Limit=1":         false,
		"other":           false,
		"key=%":           false,
		"limit=1;key=a":   false,
	} {
		_, err := params.Parse(query)
		if got := err == nil; got != want {
			t.Errorf("Parse(%q) = %v, want it accepted: %t", query, err, want)
		}
	}
}
