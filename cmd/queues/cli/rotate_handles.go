package cli

import (
	"context"
	"net/http"
	"time"

	"queues/gateway/admin/apitypes"
)

// RotateHandles is "queues rotate-handles".
type RotateHandles struct{ Flags }

// Help appears below the usage.
func (*RotateHandles) Help() string {
	return "Run it if somebody may have both a copy of the data and one of your keys, after you have replaced that key on every node. " +
		"It needs queue:Operate, and a server with --keys or --encryption-keys."
}

func (*RotateHandles) Run(ctx context.Context, s *session) error {
	var got kept[apitypes.RotatedHandles]
	if err := s.send(ctx, http.MethodPost, "/rotate-handles", struct{}{}, &got); err != nil {
		return err
	}
	if s.json {
		s.out.object(got)
		return nil
	}
	s.out.say(plain, "Receipt handles have a new secret. Those of the old one work until %s.", got.v.OldHandlesEnd.UTC().Format(time.RFC3339))
	return nil
}
