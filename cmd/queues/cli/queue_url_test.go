package cli

import "testing"

func TestBelongsToEndpoint(t *testing.T) {
	t.Parallel()
	const local = "http://127.0.0.1:9324"
	for _, test := range []struct {
		base     string
		endpoint string
		isLocal  bool
		want     bool
	}{
		{"http://localhost:9324", local, true, true},
		{"http://sqs.eu-west-1.localhost.localstack.cloud:9324", local, true, true},
		{"http://localhost:9424", local, true, false},
		{"http://127.0.0.2:9324", local, true, false},
		{"http://localhost:9324@other.example:9324", local, true, false},
		{local, local, false, false},
		{"https://Queues.example:443/a", "https://queues.example/a", false, true},
		{"https://queues.example/ab", "https://queues.example/a", false, false},
	} {
		if got := belongsToEndpoint(test.base+"/000000000000/jobs", test.endpoint, test.isLocal); got != test.want {
			t.Errorf("belongsToEndpoint(a URL under %q, %q, %t) = %t, want %t", test.base, test.endpoint, test.isLocal, got, test.want)
		}
	}
}
