package shell

import "testing"

func TestQuote(t *testing.T) {
	for text, want := range map[string]string{
		"/etc/queues/keys.yaml": "/etc/queues/keys.yaml",
		"my keys.yaml":          "'my keys.yaml'",
		"it's $HOME":            `'it'\''s $HOME'`,
		"":                      "''",
	} {
		if got := Quote(text); got != want {
			t.Errorf("Quote(%q) = %s, want %s", text, got, want)
		}
	}
}
