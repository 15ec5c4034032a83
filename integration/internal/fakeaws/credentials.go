package fakeaws

import (
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"queues/gateway/sigv4"
)

// The backend's keys. The proxy changes requests, so it verifies each signature itself and signs again.
var (
	rootKey   = aws.Credentials{AccessKeyID: "AKIAFAKEROOT", SecretAccessKey: "the-secret-of-the-root-user"}
	serverKey = aws.Credentials{AccessKeyID: "AKIAFAKESERVER", SecretAccessKey: "the-secret-of-the-server"}
)

// serverID is the SenderId of the server under test.
const serverID = "AROAFAKESERVER"

// keysFile returns the backend's principals. They get queue:Operate because subscribing a function needs it.
func keysFile(serverActions []string) string {
	if serverActions == nil {
		serverActions = []string{"sqs:*", "sns:*"}
	}

	principal := func(name string, key aws.Credentials, actions []string) object {
		statement := object{"Effect": "Allow", "Resource": "*", "Action": append([]string{"queue:Operate"}, actions...)}
		return object{
			"name":     name,
			"account":  Account,
			"keys":     []object{{"id": key.AccessKeyID, "secret": key.SecretAccessKey}},
			"policies": []object{{"Version": "2012-10-17", "Statement": statement}},
		}
	}

	server := principal("server", serverKey, serverActions)
	server["id"] = serverID
	return string(encode(object{"principals": []object{principal("root", rootKey, nil), server}}))
}

// keyIssuer issues the temporary credentials of the server under test, and verifies signatures.
type keyIssuer struct {
	lifetime  time.Duration
	issued    atomic.Int64
	temporary sync.Map // from access key ID to *sigv4.Key
}

// ServeHTTP returns new credentials in the format of a credential_process.
func (k *keyIssuer) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	id := fmt.Sprintf("ASIA%016d", k.issued.Add(1))
	secret := "secret-of-" + id
	token := "session-of-" + id
	expires := time.Now().Add(k.lifetime)
	k.temporary.Store(id, sigv4.NewSessionKey(secret, token, expires, serverKey))
	_, _ = w.Write(encode(object{"Version": 1, "AccessKeyId": id, "SecretAccessKey": secret, "SessionToken": token, "Expiration": expires})) // curl reports a failure
}

func (k *keyIssuer) find(id string) *sigv4.Key {
	if id == rootKey.AccessKeyID {
		return sigv4.NewKey(rootKey.SecretAccessKey, rootKey)
	}
	found, _ := k.temporary.Load(id)
	key, _ := found.(*sigv4.Key)
	return key
}

// authenticate sets the service and the backend key of a call, or returns why its signature is rejected.
func (k *keyIssuer) authenticate(r *http.Request, c *call) *Fault {
	verifier := sigv4.Verifier{
		Services: []string{"sqs", "sns", "sts"},
		IsRegion: func(region string) bool { return region == Region },
		Key:      k.find,
	}
	claim, err := verifier.Claim(r, time.Now())
	if claim.Key != nil {
		err = claim.Verify(c.Body)
	}
	switch {
	case err != nil && err.Code == sigv4.ExpiredToken:
		return expiredToken
	case err != nil, claim.Key == nil:
		return invalidToken
	}

	c.Service = claim.Service
	c.key = claim.Key.Holder.(aws.Credentials)
	return nil
}
