package gateway_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/gateway/sigv4"
)

const knownSecret = "a secret that nobody finds by chance"

// oneKey is for a server that knows one access key.
var oneKey = &sigv4.Verifier{
	Services: []string{"sqs"},
	IsRegion: gateway.IsRegion,
	Key: func(id string) *sigv4.Key {
		if id != "AKIAKNOWN" {
			return nil
		}
		return sigv4.NewKey(knownSecret, &gateway.Identity{})
	},
}

// Some people put the secret where the ID of their access key belongs. The log does not
// repeat it.
func TestSecretSentAsKeyIDIsNotLogged(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{Signatures: oneKey})
	now := time.Now().UTC()
	for _, secret := range []string{"wJalrXUtnFEMIzK7MDENGzbPxRfiCYEXAMPLEKEY", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"} {
		r := srv.JSON(t, "ListQueues", "{}")
		r.Header.Set("X-Amz-Date", now.Format("20060102T150405Z"))
		r.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+secret+now.Format("/20060102")+"/us-east-1/sqs/aws4_request, SignedHeaders=host;x-amz-date, Signature=0")

		srv.Log.Take()
		if response := srv.Do(t, r); response.StatusCode != http.StatusForbidden && response.StatusCode != http.StatusBadRequest {
			t.Errorf("ListQueues = %d %s, want 400 or 403", response.StatusCode, response.Text)
		}

		log := srv.Log.Wait(t, `"msg":"request"`)
		if !strings.Contains(log, "access key wJalrXUtnFEMI") || strings.Contains(log, secret[len(secret)/2:]) {
			t.Errorf("log %s, want only the start of the key ID %s", log, secret)
		}
	}
}
