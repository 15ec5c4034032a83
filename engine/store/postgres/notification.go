package postgres

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"math"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// subjects is a bit set of the kinds of change that a notification announces in addition to its queue
// reports. Nodes ignore unknown bits.
type subjects uint8

const (
	// aboutCommits: the statistics of some queue have changed.
	aboutCommits subjects = 1 << iota
	// aboutQueues: a queue was created, changed or deleted.
	aboutQueues
	// aboutNodes: the sender has joined, has left, or listens again.
	aboutNodes
	// aboutRecords: a record was stored or removed.
	aboutRecords
	// aboutLeases: a lease was released.
	aboutLeases
)

// notification is the payload of one NOTIFY. It is signed, since any role may notify.
type notification struct {
	from    int64
	about   subjects
	reports []engine.Report
}

const (
	// maxNotificationReports keeps a payload below PostgreSQL's 8,000 bytes.
	maxNotificationReports = 200
	signatureBytes         = 16
	// notificationFormat is signed too, so a node ignores other formats and relies on
	// its heartbeat.
	notificationFormat = "notification 1"
)

type packedHead struct {
	From  int64
	About subjects
}

type packedReport struct {
	Queue   engine.QueueID
	Due     int64
	Ready   uint16
	Deleted bool
}

func (n notification) encode(secret [32]byte) string {
	reports := make([]packedReport, len(n.reports))
	for i, r := range n.reports {
		reports[i] = packedReport{
			Queue:   r.Queue,
			Due:     max(0, r.Due.UnixMilli()),
			Ready:   uint16(min(r.Ready, math.MaxUint16)),
			Deleted: r.Deleted,
		}
	}
	// Values of a fixed size always encode.
	body, _ := binary.Append(nil, binary.BigEndian, packedHead{n.from, n.about})
	body, _ = binary.Append(body, binary.BigEndian, reports)
	return signedPayload(secret, body)
}

func signature(secret [32]byte, body []byte) []byte {
	mac := hmac.New(sha256.New, secret[:])
	mac.Write([]byte(notificationFormat))
	mac.Write(body)
	return mac.Sum(nil)[:signatureBytes]
}

func signedPayload(secret [32]byte, body []byte) string {
	return base64.RawStdEncoding.EncodeToString(append(signature(secret, body), body...))
}

// verifiedBody checks the signature of a payload and returns its body. It reports false unless the payload
// was signed with this secret.
func verifiedBody(secret [32]byte, payload string) ([]byte, bool) {
	raw, err := base64.RawStdEncoding.DecodeString(payload)
	if err != nil || len(raw) < signatureBytes {
		return nil, false
	}
	body := raw[signatureBytes:]
	return body, hmac.Equal(raw[:signatureBytes], signature(secret, body))
}

// decodeNotification verifies and decodes a NOTIFY payload. It reports false if the payload is malformed
// or its signature is wrong.
func decodeNotification(secret [32]byte, payload string) (notification, bool) {
	raw, ok := verifiedBody(secret, payload)
	if !ok {
		return notification{}, false
	}

	var head packedHead
	size, err := binary.Decode(raw, binary.BigEndian, &head)
	if err != nil {
		return notification{}, false
	}

	b := notification{from: head.From, about: head.About}
	for raw = raw[size:]; len(raw) > 0; raw = raw[size:] {
		var r packedReport
		size, err = binary.Decode(raw, binary.BigEndian, &r)
		if err != nil {
			return notification{}, false
		}

		b.reports = append(b.reports, engine.Report{
			Queue:   r.Queue,
			Ready:   int(r.Ready),
			Due:     rules.Time(max(0, r.Due)).UTC(),
			Deleted: r.Deleted,
			Remote:  true,
		})
	}
	return b, true
}
