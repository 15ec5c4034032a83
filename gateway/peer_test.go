package gateway_test

import (
	"bufio"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"queues/gateway/gatewaytest"
)

// Queue URLs begin with the Host that the caller used, whatever form it has.
func TestHost(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{})
	port := srv.Addr[strings.LastIndexByte(srv.Addr, ':'):]
	for name, test := range map[string]struct {
		host string
		want string
	}{
		"NameAndPort":   {"mq.internal:18080", "http://mq.internal:18080"},
		"NameAlone":     {"mq.internal", "http://mq.internal" + port},
		"ColonAlone":    {"mq.internal:", "http://mq.internal" + port},
		"Address":       {"127.0.0.1", "http://127.0.0.1" + port},
		"IPv6":          {"[::1]:9324", "http://[::1]:9324"},
		"IPv6Alone":     {"[::1]", "http://[::1]" + port},
		"Underscore":    {"queue_server:9324", "http://queue_server:9324"},
		"UpperCase":     {"MQ.Internal:1", "http://MQ.Internal:1"},
		"Empty":         {"", "http://" + srv.Addr},
		"Comma":         {"a,b", ""},
		"Quote":         {"a'b", ""},
		"Markup":        {"a&lt;b", ""},
		"TwoPorts":      {"a:1:2", ""},
		"NoPort":        {"a:x", ""},
		"PortZero":      {"a:0", ""},
		"PortTooLarge":  {"a:65536", ""},
		"SignedPort":    {"a:+80", ""},
		"PortOnly":      {":9324", ""},
		"OpenBracket":   {"[::1", ""},
		"NameInBracket": {"[name]:1", ""},
		"Zone":          {"[fe80::1%25eth0]", ""},
		"AfterBracket":  {"[::1]x", ""},
		"Long":          {strings.Repeat("a", 254), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			response := srv.Raw(t, "POST", "POST / HTTP/1.1\nHost: "+test.host+"\nContent-Type: application/x-amz-json-1.0\nX-Amz-Target: AmazonSQS.GetQueueUrl\nContent-Length: 17", `{"QueueName":"q"}`)
			want := `{"QueueUrl":"` + test.want + `/000000000000/q"}`
			if test.want == "" {
				if response.StatusCode != 400 || !strings.Contains(response.Text, `"__type":"com.amazon.coral.service#InvalidParameterValueException"`) {
					t.Errorf("GetQueueUrl = %d %s, want 400 InvalidParameterValueException", response.StatusCode, response.Text)
				}
			} else if response.Text != want {
				t.Errorf("GetQueueUrl = %d %s, want %s", response.StatusCode, response.Text, want)
			}
		})
	}
}

// Behind a TCP mapping from port 443, clients cannot reach the port on which the server listens.
func TestHostWithoutPortMeans443WithTLS(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{Certificate: gatewaytest.ServerCertificate})

	const head = "GET /?Action=GetQueueUrl&QueueName=q HTTP/1.1\nHost: mq.example.com"
	response := srv.Raw(t, "GET", head, "")
	if want := "<QueueUrl>https://mq.example.com/000000000000/q</QueueUrl>"; !strings.Contains(response.Text, want) {
		t.Errorf("GetQueueUrl = %d %s, want %s", response.StatusCode, response.Text, want)
	}
}

// HTTP/1.0 clients may send no Host at all.
func TestNoHost(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{})
	response := srv.Raw(t, "GET", "GET /?Action=GetQueueUrl&QueueName=q HTTP/1.0", "")
	if want := "<QueueUrl>http://" + srv.Addr + "/000000000000/q</QueueUrl>"; !strings.Contains(response.Text, want) {
		t.Errorf("GetQueueUrl = %d %s, want %s", response.StatusCode, response.Text, want)
	}
}

// Forwarding headers count only from trusted proxies. A public URL overrides
// everything.
func TestBaseURL(t *testing.T) {
	t.Parallel()
	trusted := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("127.0.0.0/8")}
	for name, test := range map[string]struct {
		options gatewaytest.Options
		headers string
		want    string
		remote  string
	}{
		"Untrusted":      {gatewaytest.Options{}, "X-Forwarded-Host: evil.example\nX-Forwarded-Proto: https\nX-Forwarded-For: 1.2.3.4", "http://mq:1", "127.0.0.1"},
		"Trusted":        {gatewaytest.Options{TrustedProxies: trusted}, "X-Forwarded-Host: mq.example.com\nX-Forwarded-Proto: https\nX-Forwarded-For: 1.2.3.4", "https://mq.example.com", "1.2.3.4"},
		"ProtoOnly":      {gatewaytest.Options{TrustedProxies: trusted}, "X-Forwarded-Proto: HTTPS", "https://mq:1", "127.0.0.1"},
		"ProtoAppended":  {gatewaytest.Options{TrustedProxies: trusted}, "X-Forwarded-Proto: https, http", "http://mq:1", "127.0.0.1"},
		"ProtoAdded":     {gatewaytest.Options{TrustedProxies: trusted}, "X-Forwarded-Proto: https\nX-Forwarded-Proto: http", "http://mq:1", "127.0.0.1"},
		"ProtoClearOnce": {gatewaytest.Options{TrustedProxies: trusted}, "X-Forwarded-Proto: http, https", "http://mq:1", "127.0.0.1"},
		"ProtoOfTwo":     {gatewaytest.Options{TrustedProxies: trusted}, "X-Forwarded-Proto: https, https", "https://mq:1", "127.0.0.1"},
		"OddProto":       {gatewaytest.Options{TrustedProxies: trusted}, "X-Forwarded-Proto: gopher", "http://mq:1", "127.0.0.1"},
		"HostOfTwo":      {gatewaytest.Options{TrustedProxies: trusted}, "X-Forwarded-Host: mq.example.com, inner:80", "http://mq.example.com", "127.0.0.1"},
		"BadHost":        {gatewaytest.Options{TrustedProxies: trusted}, "X-Forwarded-Host: evil/x", "", "127.0.0.1"},
		"ForgedFor":      {gatewaytest.Options{TrustedProxies: trusted}, "X-Forwarded-For: 6.6.6.6, 1.2.3.4, 10.1.1.1", "http://mq:1", "1.2.3.4"},
		"MalformedFor":   {gatewaytest.Options{TrustedProxies: trusted}, "X-Forwarded-For: 1.2.3.4, nonsense", "http://mq:1", "127.0.0.1"},
		"Pinned":         {gatewaytest.Options{PublicURL: "https://pinned.example.com/"}, "", "https://pinned.example.com", "127.0.0.1"},
		"PinnedOverHost": {gatewaytest.Options{PublicURL: "https://pinned.example.com", TrustedProxies: trusted}, "X-Forwarded-Host: other.example.com", "https://pinned.example.com", "127.0.0.1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			srv := gatewaytest.Start(t, test.options)
			head := "GET /?Action=GetQueueUrl&QueueName=q HTTP/1.1\nHost: mq:1"
			if test.headers != "" {
				head += "\n" + test.headers
			}

			response := srv.Raw(t, "GET", head, "")
			want := "<QueueUrl>" + test.want + "/000000000000/q</QueueUrl>"
			if test.want != "" && !strings.Contains(response.Text, want) {
				t.Errorf("GetQueueUrl = %d %s, want %s", response.StatusCode, response.Text, want)
			}
			if test.want == "" && response.StatusCode != 400 {
				t.Errorf("status %d, want 400", response.StatusCode)
			}
			if log := srv.Log.Wait(t, `"msg":"request"`); !strings.Contains(log, `"remote":"`+test.remote+`"`) {
				t.Errorf("log %s, want remote %s", log, test.remote)
			}
		})
	}
}

// One request's host and scheme do not carry over to the next on its connection.
func TestBaseURLOfConnection(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{TrustedProxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	c := srv.Dial(t)
	answers := bufio.NewReader(c)

	// A connection would close if it began with a lookup.
	if _, err := io.WriteString(c, "GET /?Action=ListQueues HTTP/1.1\r\nHost: a:1\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	first, err := http.ReadResponse(answers, nil)
	if err != nil {
		t.Fatal(err)
	}
	gatewaytest.ReadResponse(t, first)

	for _, test := range []struct {
		headers string
		want    string
	}{
		{"Host: a:1", "http://a:1"},
		{"Host: a:1", "http://a:1"},
		{"Host: b:1", "http://b:1"},
		{"Host: a:1", "http://a:1"},
		{"Host: a:1\r\nX-Forwarded-Proto: https", "https://a:1"},
		{"Host: a:1\r\nX-Forwarded-Host: c", "http://c"},
		{"Host: a:1\r\nX-Forwarded-Host: c\r\nX-Forwarded-Proto: https", "https://c"},
		{"Host: c", "http://c"},
		{"Host: a:1", "http://a:1"},
	} {
		if _, err := io.WriteString(c, "GET /?Action=GetQueueUrl&QueueName=q HTTP/1.1\r\n"+test.headers+"\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		resp, err := http.ReadResponse(answers, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := gatewaytest.ReadResponse(t, resp).Text, "<QueueUrl>"+test.want+"/000000000000/q</QueueUrl>"; !strings.Contains(got, want) {
			t.Errorf("after %q got %s, want %s", test.headers, got, want)
		}
	}
}
