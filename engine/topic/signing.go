package topic

import (
	"context"
	"encoding/json"
	"sync/atomic"

	"queues/engine"
	"queues/engine/internal/background"
	"queues/engine/topic/envelope"
)

// The record of the key that signs messages. All nodes share it.
const (
	keyKind = engine.TopicKeyRecord
	keyName = "signing"
)

type storedKey struct {
	PEM string `json:"pem"`
}

// signing holds the signer once it is needed. Making a key takes about 50 ms.
type signing struct {
	engine *engine.Engine
	// region is named in the certificate of a new key.
	region string
	last   atomic.Pointer[readSigner]
	// lock guards made, the key that this node has made. It serves again if the store refuses it,
	// or loses it to a snapshot.
	lock background.Semaphore
	made []byte
}

func newSigning(e *engine.Engine, region string) *signing {
	return &signing{engine: e, region: region, lock: make(background.Semaphore, 1)}
}

// readSigner is a signer as it was read from the store.
type readSigner struct {
	*envelope.Signer
	// changed is closed once the record may differ: a failover can lose a new key.
	changed <-chan struct{}
}

// current returns the signer, or nil if it must be read.
func (s *signing) current() *envelope.Signer {
	last := s.last.Load()
	if last == nil {
		return nil
	}
	select {
	case <-last.changed:
		return nil
	default:
		return last.Signer
	}
}

// signer returns the store's signer, and makes its key on first use.
func (s *signing) signer(ctx context.Context) (*envelope.Signer, error) {
	if signer := s.current(); signer != nil {
		return signer, nil
	}
	var signer *envelope.Signer
	err := s.lock.With(ctx, func() (err error) {
		for signer == nil {
			var r engine.Record
			if signer, r, err = s.storedSigner(ctx); err != nil || signer != nil {
				return err
			}
			// This also replaces a key that was lost with its encryption key. A node that only
			// lacks its key file cannot store one.
			if s.made == nil {
				if s.made, err = envelope.GenerateKey(s.region); err != nil {
					return err
				}
			}
			r.Value, _ = json.Marshal(storedKey{PEM: string(s.made)}) // a text always encodes
			if _, err := s.engine.PutRecord(ctx, r); err != nil && !engine.HasCode(err, engine.RecordChanged) {
				return err
			}
		}
		return nil
	})
	return signer, err
}

// storedSigner returns the signer. If the store has no usable key, it returns nil and the record.
func (s *signing) storedSigner(ctx context.Context) (*envelope.Signer, engine.Record, error) {
	if signer := s.current(); signer != nil {
		return signer, engine.Record{}, nil
	}
	changed := s.engine.Notified(engine.RecordsOf(keyKind))
	r, err := s.engine.Record(ctx, keyKind, keyName)
	if err != nil {
		return nil, r, err
	}
	var stored storedKey
	_ = json.Unmarshal(r.Value, &stored) // without a key there is no signer
	signer, _ := envelope.NewSigner([]byte(stored.PEM))
	if signer != nil {
		s.last.Store(&readSigner{Signer: signer, changed: changed})
	}
	return signer, r, nil
}

// Certificate returns the certificate in PEM that messages name by a URL path, or "" if it is
// not the store's. It is public.
func (s *Service) Certificate(ctx context.Context, path string) (string, error) {
	signer, _, err := s.signing.storedSigner(ctx)
	if err != nil || signer == nil {
		return "", err
	}
	text, own := signer.Certificate()
	if path != own {
		return "", nil
	}
	return text, nil
}
