package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"queues/gateway/awsapi"
)

func TestForwardRejectsOtherWebsites(t *testing.T) {
	t.Parallel()
	const app = "http://localhost:3000"
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "*")
		io.WriteString(w, "from the target")
	}))
	t.Cleanup(target.Close)
	c := devLike(t, awsapi.LocalStack)
	c.Forward = []string{target.URL}
	c.AllowOrigin = []string{app}
	s := transcribe(t, c)

	s.expect("--allow-origin", "POST /files a", "Origin: https://evil.example")
	s.expect("403 ", "OPTIONS /files/a", "Origin: https://evil.example", "Access-Control-Request-Method: PUT")
	s.expect("403 ", "GET /files/a", "Sec-Fetch-Site: cross-site", "Referer: https://evil.example/")
	// After DNS rebinding, the page and the server have the same origin.
	s.expect("403 ", "PUT /files/a a", "Host: evil.example", "Origin: http://evil.example")
	s.expect("403 ", "GET /", "Host: files.s3.evil.example")
	s.expect("403 ", "GET /", "Host: evil.example", signedFor("s3"), "Accept-Encoding: gzip, deflate")

	s.expect("from the target", "GET /a", "Host: files.s3.localhost.localstack.cloud")
	s.expect("from the target", "GET /files/a", "Sec-Fetch-Site: none")
	s.expect("from the target", "GET /files/a.png", "Sec-Fetch-Site: same-site", "Referer: "+app+"/gallery")

	upload, err := http.NewRequest(http.MethodPut, "http://"+s.Addr()+"/files/a", nil)
	noErrors(t, err)
	upload.Header.Set("Origin", app)
	response, err := target.Client().Do(upload)
	noErrors(t, err)
	defer response.Body.Close()
	if got := response.Header.Values("Access-Control-Allow-Origin"); len(got) != 1 || got[0] != "*" {
		t.Errorf("got the allowed origins %q, want only the target's", got)
	}
}
