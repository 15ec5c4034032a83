package sqs_test

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"
	"testing"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

// defaultAccount owns the queues of callers whose access key is not an account ID.
const defaultAccount = "000000000000"

// A server without keys reads the account and region from a signature, and verifies nothing. AWS would reject all
// these requests, so they are not conformance cases.
func TestUnverifiedSignatures(t *testing.T) {
	s := SQS(t, AnyAction)
	const account = "123456789012"
	usual := fakeAuthorization(account, "us-east-1", "sqs")

	for _, tt := range []struct {
		name   string
		header http.Header
		// Empty values mean the default account and us-east-1.
		wantAccount string
		wantRegion  string
	}{
		{name: "UnsignedRequestUsesDefaults", header: http.Header{"Authorization": nil}},
		{name: "OrdinaryKeyUsesDefaultAccount", header: http.Header{"Authorization": {fakeAuthorization("AKIAIOSFODNN7EXAMPLE", "us-east-1", "sqs")}}},
		{name: "MalformedCredentialUsesDefaults", header: http.Header{"Authorization": {"AWS4-HMAC-SHA256 Credential=bogus"}}},
		{name: "BearerTokenUsesDefaults", header: http.Header{"Authorization": {"Bearer x"}}},
		{
			name:        "ScopeSelectsAccountAndRegion",
			header:      http.Header{"Authorization": {fakeAuthorization(account, "eu-central-1", "sqs")}},
			wantAccount: account,
			wantRegion:  "eu-central-1",
		},
		{
			name:        "AcceptsCommasWithoutSpaces",
			header:      http.Header{"Authorization": {withoutSpaceAfterCommas(fakeAuthorization(account, "eu-west-1", "sqs"))}},
			wantAccount: account,
			wantRegion:  "eu-west-1",
		},
		{
			name:        "EmptyRegionUsesDefaultRegion",
			header:      http.Header{"Authorization": {fakeAuthorization(account, "", "sqs")}},
			wantAccount: account,
		},
		{
			name:        "IgnoresServiceInScope",
			header:      http.Header{"Authorization": {fakeAuthorization(account, "us-east-1", "s3")}},
			wantAccount: account,
		},
		{
			name:        "IgnoresSessionToken",
			header:      http.Header{"Authorization": {usual}, "X-Amz-Security-Token": {"IQoJb3JpZ2luX2VjEXAMPLE=="}},
			wantAccount: account,
		},
		{
			name:        "IgnoresPayloadHash",
			header:      http.Header{"Authorization": {usual}, "X-Amz-Content-Sha256": {"UNSIGNED-PAYLOAD"}},
			wantAccount: account,
		},
		{
			name:        "IgnoresOldDate",
			header:      http.Header{"Authorization": {strings.Replace(usual, "20260101", "20150619", 1)}, "X-Amz-Date": {"20150619T100249Z"}},
			wantAccount: account,
		},
	} {
		s.Run(tt.name, func(t *testing.T, e *Env) {
			owner := e.As(t, cmp.Or(tt.wantAccount, defaultAccount), cmp.Or(tt.wantRegion, "us-east-1"))
			queue := owner.CreateQueue(t, nil)

			response := postAction(t, e, "/", tt.header, "SendMessage", request.Args{"QueueUrl": queue.Name, "MessageBody": "b"})

			e.WantSuccess(t, response.Err())
			owner.WantMessages(t, queue, "b")
		})
	}

	s.Only(Query).Run("PresignedURLSelectsRegion", func(t *testing.T, e *Env) {
		mumbai := e.As(t, e.Account, "ap-south-1")
		queue := mumbai.CreateQueue(t, nil)
		query := url.Values{
			"Action":               {"SendMessage"},
			"MessageBody":          {"b"},
			"Version":              {"2012-11-05"},
			"X-Amz-Algorithm":      {"AWS4-HMAC-SHA256"},
			"X-Amz-Credential":     {e.Account + "/20260101/ap-south-1/sqs/aws4_request"},
			"X-Amz-Date":           {"20260101T000000Z"},
			"X-Amz-Expires":        {"900"},
			"X-Amz-SignedHeaders":  {"host"},
			"X-Amz-Signature":      {"00"},
			"X-Amz-Security-Token": {"token"},
		}

		response := e.RawHTTP(t, http.MethodGet, queuePath(e, queue)+"?"+query.Encode(), http.Header{"Authorization": nil}, "")

		e.WantSuccess(t, response.Err())
		mumbai.WantMessages(t, queue, "b")
	})

	s.AlsoOnBinary().RequiredBy("Go v2 without a region, Perl, boto 2, sqs of npm").Run("AcceptsSignaturesOfOldClients", func(t *testing.T, e *Env) {
		for _, authorization := range [][]string{
			nil,
			{fakeAuthorization("KEY", "", "sqs")},
			{fakeAuthorization("KEY", "us-east-1", "s3")},
			{withoutSpaceAfterCommas(fakeAuthorization("KEY", "us-east-1", "sqs"))},
		} {
			if err := postAction(t, e, "/", http.Header{"Authorization": authorization}, "ListQueues", request.Args{}).Err(); err != nil {
				t.Errorf("ListQueues with the Authorization %q returned %v; want success", authorization, err)
			}
		}

		const version2 = "/?Action=ListQueues&AWSAccessKeyId=KEY&SignatureVersion=2&SignatureMethod=HmacSHA256&Signature=AAAA"
		e.WantSuccess(t, e.RawHTTP(t, http.MethodGet, version2, http.Header{"Authorization": nil}, "").Err())
	})
}

func withoutSpaceAfterCommas(header string) string { return strings.ReplaceAll(header, ", ", ",") }

func TestDifferenceQueuesAreOpenWithoutKeys(t *testing.T) {
	s := SQS(t, AnyAction).AlsoOnBinary()

	s.Run("SignaturesAreNotVerified", func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, authorization := range [][]string{nil, {fakeAuthorization("nobody", "us-east-1", "sqs")}, {"AWS4-HMAC-SHA256 Credential=bogus"}, {"Bearer x"}} {
			header := http.Header{"Authorization": authorization, "X-Amz-Date": {"20150101T000000Z"}}
			if err := postAction(t, e, "/", header, "SendMessage", request.Args{"QueueUrl": queue.URL, "MessageBody": "b"}).Err(); err != nil {
				t.Errorf("SendMessage with the Authorization %q returned %v; want success", authorization, err)
			}
		}

		e.WantCounts(t, queue, Counts{Visible: 4})
	})

	s.Run("PolicyIsNotEnforced", func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"Policy": `{"Version":"2012-10-17","Statement":[{"Effect":"Deny",` + anyoneAnything + `}]}`})
		stranger := e.OtherAccount(t)

		stranger.Send(t, queue, "b")
		stranger.Delete(t, queue, stranger.ReceiveOne(t, queue))
	})

	s.Run("OrdinaryKeySelectsDefaultAccount", func(t *testing.T, e *Env) {
		owner := e.WithKey(t, "AKIAIOSFODNN7EXAMPLE", "secret")

		queue := owner.CreateQueue(t, nil)
		WantEqual(t, "QueueUrl", queue.URL, e.URL+"/"+defaultAccount+"/"+queue.Name)

		e.Send(t, queue, "b")
		owner.WantMessages(t, queue, "b")
		owner.DeleteQueue(t, queue)
	})
}
