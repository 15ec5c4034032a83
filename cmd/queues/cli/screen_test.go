package cli

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode"
	"unicode/utf8"

	"queues/gateway/admin/apitypes"
)

// Whatever a server answers, a terminal gets only what it can print, and a program gets
// the same value.
func FuzzAnswers(f *testing.F) {
	f.Add([]byte(`{"name":"\u001b]0;x\u0007","body":"a\r\nb\u009b","notice":{"text":"at 2026-01-01T00:00:00Z \u202e"},"events":[{"what":"\b"}]}`), uint8(20))
	f.Add([]byte("{\"start\":\"\xff\u009b\U000e0041 日本\",\"callers\":[{\"name\":\"\\u001b\"}]}"), uint8(1))
	f.Fuzz(func(t *testing.T, answer []byte, width uint8) {
		var q apitypes.QueueDetail
		var m kept[apitypes.MessageDetail]
		var want, got any
		if json.Unmarshal(answer, &q) != nil || json.Unmarshal(answer, &m) != nil || json.Unmarshal(answer, &want) != nil {
			return
		}
		var out strings.Builder
		s := &session{out: &screen{w: &out, width: int(width)}, words: words{time.UTC, time.Now}}
		s.out.object(m)
		if err := json.Unmarshal([]byte(out.String()), &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %v, %v; want %v", got, err, want)
		}
		s.printQueue(&q)
		s.printCallers(&q)
		s.printMessages(&q, []kept[apitypes.Message]{{v: m.v.Message}})
		s.printMessage(&m.v)
		s.printSent(kept[apitypes.TailMessage]{v: apitypes.TailMessage{Message: m.v.Message}}, false)
		if text := out.String(); !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return r != '\n' && unicode.In(r, unicode.Cc, unicode.Cf) }) {
			t.Errorf("not escaped: %q", text)
		}
	})
}

// Progress is silent for a second. Then a terminal gets a bar, and a log a line now and then.
func TestProgress(t *testing.T) {
	t.Parallel()
	for width, want := range map[int]string{20: "█░░░ 1\r\x1b[K██░░ 2\r\x1b[Kdone\n", 0: "1\ndone\n"} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			s := &screen{w: &out, width: width}
			for i := range int64(3) {
				s.progress(i, 4, "%d", i)
				time.Sleep(time.Second)
			}
			if s.say(warn, "done"); out.String() != want {
				t.Errorf("got %q, want %q", &out, want)
			}
		})
	}
}
