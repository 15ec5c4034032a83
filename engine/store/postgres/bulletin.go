package postgres

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"math"

	"queues/engine"
)

// topics say what a bulletin is about, beside its reports. A node ignores those that it
// does not know.
type topics uint8

const (
	// aboutCommits: the figures of some queue have changed.
	aboutCommits topics = 1 << iota
	// aboutQueues: a queue was created, changed or deleted.
	aboutQueues
	// aboutNodes: the sender has joined, has left, or listens again.
	aboutNodes
	// aboutRecords: a record was stored or removed.
	aboutRecords
	// aboutLeases: a lease was released.
	aboutLeases
)

// bulletin is the payload of one NOTIFY. It is signed, since any role may notify.
type bulletin struct {
	from    int64
	about   topics
	reports []engine.Report
}

const (
	// maxBulletinReports keeps a payload below PostgreSQL's 8,000 bytes.
	maxBulletinReports = 200
	signatureBytes     = 16
	// bulletinFormat is signed too, so a node ignores other formats and relies on
	// its heartbeat.
	bulletinFormat = "news 1"
)

type packedHead struct {
	From  int64
	About topics
}

type packedReport struct {
	Queue   engine.QueueID
	Due     int64
	Ready   uint16
	Deleted bool
}

func (b bulletin) encode(secret [32]byte) string {
	reports := make([]packedReport, len(b.reports))
	for i, r := range b.reports {
		reports[i] = packedReport{Queue: r.Queue, Due: max(0, r.Due.UnixMilli()), Ready: uint16(min(r.Ready, math.MaxUint16)), Deleted: r.Deleted}
	}
	// Values of a fixed size always encode.
	body, _ := binary.Append(nil, binary.BigEndian, packedHead{b.from, b.about})
	body, _ = binary.Append(body, binary.BigEndian, reports)
	return base64.RawStdEncoding.EncodeToString(append(signBulletin(secret, body), body...))
}

func signBulletin(secret [32]byte, body []byte) []byte {
	mac := hmac.New(sha256.New, secret[:])
	mac.Write([]byte(bulletinFormat))
	mac.Write(body)
	return mac.Sum(nil)[:signatureBytes]
}

// decodeBulletin reports false for a payload that no node has sent.
func decodeBulletin(secret [32]byte, payload string) (bulletin, bool) {
	raw, err := base64.RawStdEncoding.DecodeString(payload)
	if err != nil || len(raw) < signatureBytes || !hmac.Equal(raw[:signatureBytes], signBulletin(secret, raw[signatureBytes:])) {
		return bulletin{}, false
	}
	var head packedHead
	size, err := binary.Decode(raw[signatureBytes:], binary.BigEndian, &head)
	b := bulletin{from: head.From, about: head.About}
	for raw = raw[signatureBytes+size:]; err == nil && len(raw) > 0; raw = raw[size:] {
		var r packedReport
		size, err = binary.Decode(raw, binary.BigEndian, &r)
		b.reports = append(b.reports, engine.Report{
			Queue: r.Queue, Ready: int(r.Ready), Due: timeOrZero(max(0, r.Due)), Deleted: r.Deleted, Remote: true,
		})
	}
	return b, err == nil
}
