package upstream

import (
	"testing"

	"queues/engine"
)

func TestStateWithEveryFieldOfFormat1IsReadable(t *testing.T) {
	const stored = `{
		"url": "https://sqs.example.com/123456789012/orders", "profile": "prod", "region": "eu-west-1",
		"stage": "local", "target": "local", "paused": true, "hasReceived": true, "otherSender": "AIDAEXAMPLE",
		"since": "2027-01-02T10:00:00Z", "asked": "2027-01-02T10:00:00Z",
		"leftProxy": "2027-01-02T10:00:00Z", "leftLocal": "2027-01-02T10:00:00Z",
		"heldUntil": "2027-01-02T10:00:00Z", "quietSince": "2027-01-02T10:00:00Z",
		"returning": "2027-01-02T10:00:00Z", "pulled": "2027-01-02T10:00:00Z",
		"otherSent": "2027-01-02T10:00:00Z", "maybeUsed": "2027-01-02T10:00:00Z"
	}`

	got := decodeState(engine.Record{Version: 1, Value: []byte(stored)})

	if got.unreadable || got.Stage != Local || got.Profile != "prod" {
		t.Errorf("decodeState returned %+v, want a readable state with the stage local and the profile prod", got)
	}
}
