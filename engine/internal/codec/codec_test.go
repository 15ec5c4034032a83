package codec

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

func TestMessageRoundTrip(t *testing.T) {
	t.Parallel()
	for name, m := range map[string]engine.Message{
		"Empty":           {},
		"EmptyAttributes": {Attributes: []engine.Attribute{}},
		"Full": {
			ID:     engine.MessageID{1, 2, 3},
			Sender: "AIDA",
			Trace:  "Root=1",
			Group:  "g",
			Dedup:  "d",
			Attributes: []engine.Attribute{
				{Name: "text", Type: "String", Value: []byte("wörd")},
				{Name: "bytes", Type: "Binary.x", Value: []byte{0, 255}},
				{Name: "empty", Type: "String", Value: []byte{}},
				{Name: "none", Type: "String"},
			},
		},
		"Long": {Sender: string(bytes.Repeat([]byte("x"), 70000))},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := DecodeMessage(EncodeMessage(&m))
			if err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(m, got); d != "" {
				t.Errorf("the message changed (-want +got):\n%s", d)
			}
		})
	}
}

func TestDigestIsStoredOnlyForTheCurrentBody(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("a", minDigestedBytes)
	for name, tc := range map[string]struct {
		body   string
		hashed string
		stored bool
	}{
		"Long":     {body: long, hashed: long, stored: true},
		"Short":    {body: long[1:], hashed: long[1:]},
		"Replaced": {body: strings.ToUpper(long), hashed: long},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sent := engine.Message{Body: tc.body, Digest: engine.NewBodyDigest(tc.hashed)}
			encoded := EncodeMessage(&sent)
			received, err := DecodeMessage(encoded)
			if err != nil {
				t.Fatal(err)
			}
			received.Body = tc.body
			received.Digest = DecodeDigest(encoded, tc.body)

			if received.HasDigest() != tc.stored {
				t.Errorf("the digest was stored: %t, want %t", received.HasDigest(), tc.stored)
			}
			want := fmt.Sprintf("%x", md5.Sum([]byte(tc.body)))
			if sent.BodyMD5() != want || received.BodyMD5() != want {
				t.Errorf("BodyMD5 is %s before encoding and %s after, want %s", sent.BodyMD5(), received.BodyMD5(), want)
			}
		})
	}
}

func FuzzDecodeMessage(f *testing.F) {
	m := engine.Message{Sender: "s", Attributes: []engine.Attribute{{Name: "a", Type: "String", Value: []byte("v")}}}
	f.Add(EncodeMessage(&m))
	f.Add(EncodeMessage(&engine.Message{}))
	f.Add([]byte{})
	f.Add([]byte{2})
	f.Add(EncodeMessage(&engine.Message{Key: 7}))
	f.Add(EncodeMessage(&engine.Message{Key: 1 << 62, Large: &engine.LargeBody{Bytes: 9}}))
	f.Add(append(EncodeMessage(&engine.Message{}), 0))
	f.Add(append(make([]byte, 17), 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1))

	f.Fuzz(func(t *testing.T, b []byte) {
		key, _ := DecodeHead(b[:min(len(b), HeadBytes)])
		m, err := DecodeMessage(b)
		if err != nil {
			return
		}
		if key != m.Key {
			t.Errorf("DecodeHead gives %d, want %d", key, m.Key)
		}

		again, err := DecodeMessage(EncodeMessage(&m))
		if err != nil {
			t.Fatalf("what was decoded cannot be encoded: %v", err)
		}
		if d := cmp.Diff(m, again); d != "" {
			t.Errorf("DecodeMessage after encoding again (-want +got):\n%s", d)
		}
	})
}

func FuzzDecodeRef(f *testing.F) {
	f.Add(string(Ref{Queue: 1, Epoch: 2, Message: 3, Stamp: -4}.Encode()))
	f.Add("")
	f.Fuzz(func(t *testing.T, s string) {
		r, ok := DecodeRef(engine.Ref(s))
		if ok != (len(s) == refBytes) {
			t.Errorf("DecodeRef of %d bytes reports %t, want true only for %d bytes", len(s), ok, refBytes)
		}
		if ok && string(r.Encode()) != s {
			t.Errorf("Encode after DecodeRef = %q, want %q", r.Encode(), s)
		}
	})
}
