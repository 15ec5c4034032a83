package survey

import (
	"time"

	"queues/engine"
	"queues/engine/notice"
)

// Keys knows which queues lack an encryption key.
type Keys interface {
	// Trouble returns why sends fail, and why receives pass messages by.
	Trouble(*engine.Queue) (sends, receives error)
	// TroubleVersion changes whenever a result of Trouble may have.
	TroubleVersion() uint64
}

func (s *Survey) keysVersion() uint64 {
	if s.Keys == nil {
		return 0
	}
	return s.Keys.TroubleVersion()
}

func (s *Survey) keysOf(q *engine.Queue) (k notice.Keys) {
	if s.Keys == nil {
		return k
	}
	sends, receives := s.Keys.Trouble(q)
	if sends != nil {
		k.Sends = sends.Error()
	}
	if receives != nil {
		k.Receives = receives.Error()
	}
	return k
}

// reviewKeys makes the queues due whose keys have changed.
func (s *Survey) reviewKeys(v *View) {
	for i, q := range v.Queues {
		if q.keys != s.keysOf(q.Queue) {
			v.own(i).due = time.Time{}
		}
	}
}
