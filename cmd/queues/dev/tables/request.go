package tables

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

const maxResponseBytes = 1 << 20

// errUnreachable is wrapped in the error for a request that the emulator has not served.
var errUnreachable = errors.New("it is not available")

// responseError is an error response of DynamoDB or S3. The code and message may be empty.
type responseError struct {
	status  int
	code    string
	message string
}

func (e *responseError) Error() string {
	text := cmp.Or(e.code, fmt.Sprintf("HTTP status %d", e.status))
	if e.message == "" {
		return text
	}
	return fmt.Sprintf("%s: %.400s", text, e.message)
}

// hasCode reports whether err is an error response with the given code.
func hasCode(err error, code string) bool {
	response, ok := errors.AsType[*responseError](err)
	return ok && response.code == code
}

// request is a call to the emulator of a resource.
type request struct {
	method string
	path   string
	header map[string]string
	body   []byte
}

// send returns the body of a successful response. Its error is a [*responseError], or wraps errUnreachable
// if the emulator has not served the call.
func (c *Creator) send(ctx context.Context, r Resource, call request) ([]byte, error) {
	url := c.forwarder.Target(r.Service).String() + call.path
	req, err := http.NewRequestWithContext(ctx, call.method, url, bytes.NewReader(call.body))
	if err != nil {
		return nil, err
	}
	for name, value := range call.header {
		req.Header.Set(name, value)
	}
	if err := sign(req, r, call.body); err != nil {
		return nil, err
	}

	response, err := c.forwarder.Send(r.Service, req)
	if err != nil {
		return nil, fmt.Errorf("%w (%w)", errUnreachable, err)
	}
	defer func() { _ = response.Body.Close() }()

	body, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w (%w)", errUnreachable, err)
	case response.StatusCode == http.StatusBadGateway, response.StatusCode == http.StatusServiceUnavailable:
		return nil, fmt.Errorf("%w (%w)", errUnreachable, parseError(response.StatusCode, body))
	case response.StatusCode != http.StatusOK:
		return nil, parseError(response.StatusCode, body)
	}
	return body, nil
}

// sign signs a request with the dummy credentials that the project's functions get. Emulators keep
// separate resources for each access key and region, so other credentials would hide the resource from them.
func sign(req *http.Request, r Resource, body []byte) error {
	sum := sha256.Sum256(body)
	hash := hex.EncodeToString(sum[:])
	req.Header.Set("X-Amz-Content-Sha256", hash)

	dummy := aws.Credentials{
		AccessKeyID:     r.Namespace.Account,
		SecretAccessKey: "test",
		SessionToken:    "test",
	}
	return v4.NewSigner().SignHTTP(req.Context(), dummy, req, hash, r.Service, r.Namespace.Region, time.Now())
}

// parseError reads an error response in DynamoDB's JSON or in S3's XML.
func parseError(status int, body []byte) error {
	var fields struct {
		Code    string `json:"__type"`
		Message string
	}
	if json.Unmarshal(body, &fields) != nil {
		_ = xml.Unmarshal(body, &fields) // for any other format, the status remains
	}

	// DynamoDB's codes begin with a namespace, as in "com.amazonaws.dynamodb.v20120810#ResourceInUseException".
	code := fields.Code[strings.LastIndex(fields.Code, "#")+1:]
	return &responseError{status: status, code: code, message: fields.Message}
}
