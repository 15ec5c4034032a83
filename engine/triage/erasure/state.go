package erasure

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"

	"github.com/google/uuid"
)

// maxPlanBytes keeps the state within the size limit of a request. It is enough for about 35,000 queues with matches.
const maxPlanBytes = 5 << 20

// phase is a pass through the queues.
type phase string

const (
	previewing phase = "preview"
	deleting   phase = "delete"
	checking   phase = "check"
)

// state is what one request of an erasure passes to the next. Forging it gains nothing, because each request
// authorizes what it does, and deletes only matches in the selected queues.
type state struct {
	// Digest identifies the namespace, the pattern and the filter.
	Digest string
	Phase  phase
	// Place is the key of the [place] at which the phase continues, and After the position in that place.
	Place string `json:",omitempty"`
	After uint64 `json:",omitempty"`
	// Planned has the findings of the preview, and Left the findings of the check.
	Planned []finding `json:",omitempty"`
	Left    []finding `json:",omitempty"`
	Scanned int64     `json:",omitempty"`
	// Forgotten counts the entries that earlier requests have removed from Recent.
	Forgotten int64 `json:",omitempty"`
	// Checks counts the checks that have begun, and Moves is from the beginning of the last.
	Checks int   `json:",omitempty"`
	Moves  moves `json:",omitzero"`
}

// finding is what a search has found in one queue or topic.
type finding struct {
	Name    string
	IsTopic bool `json:",omitempty"`
	// ID and Until limit the deletion to the messages that were found.
	ID    uuid.UUID `json:",omitzero"`
	Until uint64    `json:",omitempty"`
	// Count is the number of matches that are not in flight. For a topic, it counts all matches in its backlogs.
	Count    int64 `json:",omitempty"`
	InFlight int64 `json:",omitempty"`
	Recent   int64 `json:",omitempty"`
	// FirstInFlight is the sequence number of the first match in flight.
	FirstInFlight uint64 `json:",omitempty"`
	// Errors counts the last errors, of functions and of other messages, that may quote a match.
	Errors int64 `json:",omitempty"`
	// Unsearched counts the messages that could not be read, and FirstUnsearched is the sequence number of the first.
	Unsearched      int64  `json:",omitempty"`
	FirstUnsearched uint64 `json:",omitempty"`
	Deleted         int64  `json:",omitempty"`
	// IsProtected is true if the caller may not remove the matches.
	IsProtected bool `json:",omitempty"`
	// Problem is a sentence that says why the search may have missed matches.
	Problem string `json:",omitempty"`
}

func stateOf(r Request) (state, error) {
	digest := fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", r.Space, r.Pattern, r.Filter.Where, r.Filter.Errors)))
	if r.State == "" && r.DryRun {
		return state{Digest: digest, Phase: previewing}, nil
	}

	var s state
	text, err := base64.RawURLEncoding.DecodeString(r.State)
	if err != nil || json.Unmarshal(text, &s) != nil || s.Digest != digest || r.DryRun != (s.Phase == previewing) {
		return state{}, ErrBadState
	}
	return s, nil
}

func (s *state) encode() string {
	text, _ := json.Marshal(s) // plain data always encodes
	return base64.RawURLEncoding.EncodeToString(text)
}

func (s *state) begin(p phase) { s.Phase, s.Place, s.After, s.Scanned = p, "", 0, 0 }
