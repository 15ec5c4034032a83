package conformance

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestTranscriptOmitsSignaturesForeignEntriesAndRepeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		req := httptest.NewRequest(http.MethodPost, "https://sns.example/", nil)
		req.Header = FormHeader()
		req.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=key")
		req.Header.Set("X-Amz-Security-Token", "token")
		tr := newTranscript("run-1-")
		describe := func(requestID string) string {
			response := &Response{
				Status: http.StatusOK,
				Header: http.Header{"X-Amzn-Requestid": {requestID}},
				Body:   "<ListSubscriptionsResult><member>run-1-a</member><member>https://hook</member><RequestId>" + requestID + "</RequestId>",
			}
			return tr.describe(req, []byte("Action=ListSubscriptions\x00"), time.Now(), response, nil)
		}

		WantEqual(t, "the first exchange", describe("a"), `request 1 at 00:00:00.000, for 0s
> POST https://sns.example/
> Content-Type: application/x-www-form-urlencoded
> (quoted) "Action=ListSubscriptions\x00"
< 200
< X-Amzn-Requestid: a
< <ListSubscriptionsResult><member>run-1-a</member><member>(omitted)</member><RequestId>a</RequestId>
`)
		WantEqual(t, "the second exchange", describe("b"), "request 1 again at 00:00:00.000, for 0s, with the same response")
	})
}
