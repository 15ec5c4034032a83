package awsapi

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"html"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"queues/gateway"
	"queues/gateway/requestlog"
	"queues/protocol"
	"queues/protocol/sqs"
)

// queryServices are the signing names of the other services that speak AWS Query, as SQS does.
var queryServices = []string{
	"autoscaling", "cloudformation", "cloudsearch", "ec2", "elasticache", "elasticbeanstalk", "elasticloadbalancing",
	"email", "iam", "monitoring", "rds", "redshift", "sdb", "ses",
}

// scopeEnd matches the end of a credential: KEY/DATE/REGION/SERVICE/aws4_request.
var scopeEnd = regexp.MustCompile(`/([a-z0-9-]{1,40})/aws4_request`)

// signedService returns the service that a request's signature names, or "". It verifies nothing.
func signedService(r *http.Request) string {
	credential := r.Header.Get("Authorization")
	// S3's signature of version 2 names no service.
	if strings.HasPrefix(credential, "AWS ") && !isQuery(r) {
		return "s3"
	}

	if credential == "" {
		credential, _ = gateway.Param([]byte(r.URL.RawQuery), "X-Amz-Credential")
	}
	if match := scopeEnd.FindStringSubmatch(credential); match != nil {
		return match[1]
	}
	return ""
}

// otherService returns the signing name of the service that a request is for, or "" if it may be for SQS,
// SNS or STS. It also considers the request's protocol, because some SQS clients guess their signing name
// from the host.
func otherService(r *http.Request) string {
	target := r.Header.Get("X-Amz-Target")
	if strings.HasPrefix(target, sqs.Service.TargetPrefix) || isSignedFor(r, sqs.Service) {
		return ""
	}

	service := signedService(r)
	isOurs := service == "sns" || service == "sts"
	mayBeOurs := isQuery(r) && !slices.Contains(queryServices, service)
	if isOurs || mayBeOurs {
		return ""
	}
	return service
}

// isQuery reports whether a request appears to use the AWS Query protocol.
func isQuery(r *http.Request) bool { return gateway.HasForm(r) || namesAction([]byte(r.URL.RawQuery)) }

// otherServiceAPI rejects requests for an AWS service that this server does not provide.
type otherServiceAPI struct {
	service    string
	canForward bool
}

// Serve responds that the service is not supported.
func (a otherServiceAPI) Serve(x *gateway.Exchange) {
	advice := "Set AWS_ENDPOINT_URL_SQS and AWS_ENDPOINT_URL_SNS instead of AWS_ENDPOINT_URL, so that other clients keep their endpoints."
	if a.canForward { // "queues env" and "queues run" set AWS_ENDPOINT_URL themselves
		advice = fmt.Sprintf(`Start "queues dev --forward %s=URL" with the URL of an emulator for that service, or %s. `+
			"With --run-functions, Queues then creates the tables and buckets that your project declares. Create other resources in the emulator yourself.", a.service, ImageAdvice)
	}
	if a.service == "monitoring" {
		advice = `CloudWatch cannot see this server's queues, so replace their alarms as "queues help cloudwatch" shows. For other metrics: ` + advice
	}
	text := "This is Queues, which serves SQS and SNS, and not " + a.service + ". " + advice

	x.Entry.Mistake = requestlog.OtherService
	writeUnsupported(x, a.service, "UnsupportedService", text)
}

// Reject ignores the rejection and responds that the AWS service is not supported, because the client must
// fix that problem first.
func (a otherServiceAPI) Reject(x *gateway.Exchange, _ *gateway.Rejection) { a.Serve(x) }

// isRPCv2CBOR reports whether a request uses the protocol RPC v2 CBOR, which AWS's SDKs use for some other services.
//
// https://smithy.io/2.0/additional-specs/protocols/smithy-rpc-v2.html
func isRPCv2CBOR(r *http.Request) bool { return r.Header.Get("Smithy-Protocol") == rpcV2CBOR }

const rpcV2CBOR = "rpc-v2-cbor"

// cborAPI rejects requests in the protocol RPC v2 CBOR.
type cborAPI struct{}

// Serve responds that the protocol is not supported.
func (cborAPI) Serve(x *gateway.Exchange) {
	const text = "This is Queues, which does not support the protocol RPC v2 CBOR. " +
		"Use a version of your AWS SDK that calls SQS with the JSON or Query protocol, and SNS with the Query protocol."
	writeUnsupported(x, signedService(x.Request), "UnsupportedProtocol", text)
}

// Reject ignores the rejection, because the client must change its protocol first.
func (a cborAPI) Reject(x *gateway.Exchange, _ *gateway.Rejection) { a.Serve(x) }

// writeUnsupported logs an error and writes it in the request's protocol, with status 400 so that SDKs do not retry.
func writeUnsupported(x *gateway.Exchange, service, code, text string) {
	x.DiscardBody(maxSkipped)
	x.Entry.Code = code
	x.Entry.Text = text
	x.Entry.Cause = errors.New(text)

	response, headers := serviceError(x.Request, service, code, text)
	for name, value := range headers {
		x.SetHeader(name, value)
	}
	response.Status = http.StatusBadRequest
	x.Write(response)
}

// serviceError returns the body and headers of an error in the protocol of the given service. The caller
// sets the status.
//
// https://smithy.io/2.0/aws/protocols/index.html
func serviceError(r *http.Request, service, code, text string) (gateway.Response, map[string]string) {
	asXML := func(before, after string) gateway.Response {
		body := before + "<Code>" + code + "</Code><Message>" + html.EscapeString(text) + "</Message>" + after
		return gateway.Response{ContentType: "application/xml", Body: []byte(`<?xml version="1.0" encoding="UTF-8"?>` + body)}
	}

	contentType := r.Header.Get("Content-Type")
	headers := map[string]string{"x-amzn-ErrorType": code}
	switch {
	case service == "s3":
		return asXML("<Error>", "</Error>"), headers
	case service == "ec2":
		return asXML("<Response><Errors><Error>", "</Error></Errors></Response>"), headers
	case isQuery(r), service == "route53", service == "cloudfront":
		return asXML("<ErrorResponse><Error><Type>Sender</Type>", "</Error></ErrorResponse>"), headers
	case strings.Contains(contentType, "cbor"), isRPCv2CBOR(r): // a call without input has no content type
		headers["smithy-protocol"] = rpcV2CBOR
		return gateway.Response{ContentType: cmp.Or(contentType, "application/cbor"), Body: cborMap("__type", code, "message", text)}, headers
	}

	body := fmt.Appendf(nil, `{"__type":"%s","message":%s}`, code, protocol.AppendJSONString(nil, text))
	if r.Header.Get("X-Amz-Target") == "" {
		contentType = ""
	}
	return gateway.Response{ContentType: cmp.Or(contentType, "application/json"), Body: body}, headers
}

// cborMap encodes alternating keys and values as a CBOR map (RFC 8949, section 3.1). It supports up to 23
// pairs of strings shorter than 64 KiB.
func cborMap(texts ...string) []byte {
	const smallMap = 0xa0
	const textOf16BitLength = 0x79
	encoded := []byte{smallMap + byte(len(texts)/2)}
	for _, text := range texts {
		encoded = binary.BigEndian.AppendUint16(append(encoded, textOf16BitLength), uint16(len(text)))
		encoded = append(encoded, text...)
	}
	return encoded
}
