package encryption

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/store/storetest"
)

func fullMessage() engine.Message {
	return engine.Message{
		ID:         engine.MessageID{1},
		Body:       "private body",
		Sender:     "s",
		Group:      "g",
		Trace:      "private trace",
		Dedup:      "private-id",
		Attributes: []engine.Attribute{{Name: "private.name", Type: "String.private", Value: []byte("private value")}, {Name: "b", Type: "Binary", Value: []byte{0}}},
		Large:      &engine.LargeBody{ID: engine.BodyID{2}, Bytes: 5, Text: true, Digest: "private digest", Secret: "private secret"},
	}
}

func testKey() *dataKey {
	return &dataKey{wrappedKey: wrappedKey{id: 7}, cipher: newXAESCipher(make([]byte, keyBytes))}
}

// The vectors are those of the specification.
func TestXAES(t *testing.T) {
	t.Parallel()
	for _, v := range []struct {
		key            byte
		additionalData string
		sealed         string
	}{
		{1, "", "ce546ef63c9cc60765923609b33a9a1974e96e52daf2fcf7075e2271"},
		{3, "c2sp.org/XAES-256-GCM", "986ec1832593df5443a179437fd083bf3fdb41abd740a21f71eb769d"},
	} {
		sealed := append([]byte("ABCDEFGHIJKLMNOPQRSTUVWX"), must(hex.DecodeString(v.sealed))...)
		text, _ := newXAESCipher(bytes.Repeat([]byte{v.key}, keyBytes)).open(sealed, []byte(v.additionalData))
		wantEqual(t, fmt.Sprintf("the opened text with key %d", v.key), string(text), "XAES-256-GCM")
	}
}

// Every later release must read testdata/stored.json. Never write it again.
func TestStoredForms(t *testing.T) {
	t.Parallel()
	var stored struct {
		Records  []engine.Record
		Envelope []byte
		Dedup    string
	}
	file := must(parse("keys", must(os.ReadFile("testdata/keys.yaml"))))
	m := fullMessage()
	wantOK(t, json.Unmarshal(must(os.ReadFile("testdata/stored.json")), &stored))

	r := newKeyRing(file, map[engine.KeyID]*dataKey{})
	for _, record := range stored.Records {
		w, _ := readRecord(record)
		wantEqual(t, "the record, read and encoded again", string(w.record().Value), string(record.Value))
		r = r.with(w)
	}
	wantEqual(t, "the hash of the deduplication ID", r.keys[commonID].hash(engine.QueueID{3}, m.Dedup), stored.Dedup)

	got := r.keys[7].seal(&m)
	got.Body = string(stored.Envelope)
	got.Dedup = stored.Dedup
	wantOK(t, r.open(&got))
	wantMessage(t, "open", got, m)

	for _, change := range []func(*wrappedKey){func(w *wrappedKey) { w.id++ }, func(w *wrappedKey) { w.FirstVersion++ }} {
		w := r.keys[7].wrappedKey
		change(&w)
		wantCode(t, w.unwrap(file).err, engine.KeyInvalid)
	}
}

func TestEnvelopeKeepsEveryField(t *testing.T) {
	t.Parallel()
	key := testKey()
	want := storetest.FullMessage()

	got := key.seal(&want)
	got.Dedup = hashedDedupPrefix + "hash" // as a send sets it
	wantOK(t, key.open(&got))

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the message (-sealed +opened):\n%s", diff)
	}
}

func TestEnvelopeTamperingIsDetected(t *testing.T) {
	t.Parallel()
	k := testKey()
	m := fullMessage()
	sealed := k.seal(&m)
	if k.seal(&m).Body == sealed.Body {
		t.Error("sealing a message twice gave the same envelope, want different envelopes")
	}

	for i := range len(sealed.Body) {
		flipped := []byte(sealed.Body)
		flipped[i] ^= 1
		for _, body := range []string{string(flipped), sealed.Body[:i]} {
			wantCode(t, k.open(&engine.Message{Body: body, Large: sealed.Large}), engine.KeyInvalid)
		}
	}

	for _, other := range []*engine.LargeBody{nil, {ID: m.Large.ID, Bytes: 4}, {Bytes: m.Large.Bytes}} {
		wantCode(t, k.open(&engine.Message{Body: sealed.Body, Large: other}), engine.KeyInvalid)
	}
}

func FuzzEnvelope(f *testing.F) {
	f.Add("\x01t\x00\x00\x00\x01\x01n\x01t\x01vbody", "value")
	f.Add("\x00\x00\x00\x00\xff\xff\xff\xff\x0f", strings.Repeat("v", 300))
	k := testKey()
	f.Fuzz(func(t *testing.T, body, value string) {
		_ = unpack([]byte(body), &engine.Message{Large: &engine.LargeBody{}})
		wantCode(t, k.open(&engine.Message{Body: body}), engine.KeyInvalid)
		m := engine.Message{Body: body, Trace: value, Attributes: []engine.Attribute{{Name: value, Type: body, Value: []byte(value)}}}
		got := k.seal(&m)
		wantOK(t, k.open(&got))
		wantMessage(t, "open", got, m)
	})
}

func FuzzRecord(f *testing.F) {
	file := must(parse("keys", must(os.ReadFile("testdata/keys.yaml"))))
	w := wrap(commonID, randomKey(), file.server(), 0)
	r := newKeyRing(file, map[engine.KeyID]*dataKey{}).with(w)
	f.Add(w.record().Key, w.record().Value)
	f.Add("-000000000000001", []byte(`{"sealed":"AAAA"}`))
	f.Fuzz(func(t *testing.T, key string, value []byte) {
		r.openRecord(&engine.Record{Kind: "consumer", Value: value})
		if w, ok := readRecord(engine.Record{Key: key, Value: value}); ok {
			d := r.with(w).keys[w.id]
			wantEqual(t, fmt.Sprintf("the key has no cipher (its error is %v)", d.err), d.cipher == nil, d.err != nil)
		}
	})
}

func BenchmarkSeal(b *testing.B) {
	k := testKey()
	m := engine.Message{Body: strings.Repeat("x", 1024)}
	b.ReportAllocs()
	for b.Loop() {
		k.seal(&m)
	}
}
