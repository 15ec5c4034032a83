package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"

	"queues/cmd/queues/backup"
	"queues/gateway/admin"
)

const tokenVariable = TokenVariable

const tokenHelp = "To a server on another machine it sends the token in the variable " + tokenVariable + ", which \"queues keys new --token\" makes."

// maxRefusal bounds the body of an error response.
const maxRefusal = 64 << 10

// askAdmin sends a request to the admin port of a server. If the server refuses,
// the error reads "the server at ADDRESS", then refused, then the reason.
func askAdmin(ctx context.Context, address, method, path, refused string) (*http.Response, error) {
	return askAdminWith(ctx, os.Getenv(tokenVariable), address, method, path, refused)
}

// askAdminWith is askAdmin with a given token, or none.
func askAdminWith(ctx context.Context, token, address, method, path, refused string) (*http.Response, error) {
	port, err := Dial(address, token)
	if err != nil {
		return nil, err
	}
	defer port.Close()
	resp, err := port.Do(ctx, method, path, nil)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode == http.StatusOK {
		return resp, nil
	}
	defer func() { _ = resp.Body.Close() }()
	var refusal struct{ Reason string }
	err = json.NewDecoder(io.LimitReader(resp.Body, maxRefusal)).Decode(&refusal)
	if err != nil || refusal.Reason == "" {
		return nil, fmt.Errorf("the server at %s is not an admin port of this version: it says %s", address, resp.Status)
	}
	if path == admin.BackupPath && resp.StatusCode == http.StatusNotImplemented {
		return nil, fmt.Errorf("%s: %w: %s", address, backup.ErrNoCopies, refusal.Reason)
	}
	return nil, fmt.Errorf("the server at %s %s: %s", address, refused, refusal.Reason)
}

// remoteCommand works on the queues of a running server.
type remoteCommand struct{ Command }

func (c remoteCommand) run(ctx context.Context, stdout, stderr io.Writer) error {
	err := Run(ctx, c.Command, ProcessEnv(stdout, stderr))
	if _, wrong := errors.AsType[UsageError](err); wrong {
		return &exitError{err, exitUsage}
	}
	return err
}
