package api

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"time"

	"queues/gateway/internal/jsonapi"
)

// revision identifies a client's copy of a page: checksums of the whole and of each
// row. The client carries it, so the server remembers nothing about open pages, and a
// revision stays valid after a restart and on another node.
type revision struct {
	at    time.Time
	whole uint32
	rows  []uint32
}

func (r revision) String() string {
	b := binary.BigEndian.AppendUint64(nil, uint64(r.at.UnixMilli()))
	b = binary.BigEndian.AppendUint32(b, r.whole)
	for _, row := range r.rows {
		b = binary.BigEndian.AppendUint32(b, row)
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

// parseRevision decodes the result of [revision.String]. An empty text gives the zero revision.
func parseRevision(text string) (v revision, err error) {
	if text == "" {
		return v, nil
	}

	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(b) < 12 || len(b)%4 != 0 {
		return v, jsonapi.Invalid("The parameter since must be the value of the field rev in an earlier response.")
	}

	v.at = time.UnixMilli(int64(binary.BigEndian.Uint64(b)))
	v.whole = binary.BigEndian.Uint32(b[8:])
	for b = b[12:]; len(b) > 0; b = b[4:] {
		v.rows = append(v.rows, binary.BigEndian.Uint32(b))
	}
	return v, nil
}

// checksum returns the CRC-32 of the parts' JSON encoding. It never returns zero, which means "no
// revision".
func checksum(parts ...any) uint32 {
	sum := crc32.NewIEEE()
	if err := json.NewEncoder(sum).Encode(parts); err != nil {
		panic(err) // responses hold only strings and whole numbers
	}
	return max(1, sum.Sum32())
}
