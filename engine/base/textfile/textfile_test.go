package textfile_test

import (
	"crypto/rand"
	"strings"
	"testing"

	"queues/engine/base/textfile"
)

func TestReadAllDecodesMarkedText(t *testing.T) {
	for name, c := range map[string]struct{ saved, want string }{
		"UTF-8":                {saved: "é\r\n", want: "é\r\n"},
		"UTF-8 with a mark":    {saved: "\xEF\xBB\xBFé", want: "é"},
		"UTF-16 little-endian": {saved: "\xFF\xFE\xE9\x00\x3D\xD8\x00\xDE", want: "é😀"},
		"UTF-16 big-endian":    {saved: "\xFE\xFF\x00\xE9", want: "é"},
		"Latin-1 stays":        {saved: "caf\xE9", want: "caf\xE9"},
		"empty":                {},
	} {
		got, err := textfile.ReadAll(strings.NewReader(c.saved), name, 1<<10)
		if err != nil || string(got) != c.want {
			t.Errorf("%s: ReadAll(%q) = %q, %v; want %q", name, c.saved, got, err, c.want)
		}
	}
}

func TestReadAllStopsAtTheLimit(t *testing.T) {
	if _, err := textfile.ReadAll(strings.NewReader(strings.Repeat("a", 1<<10)), "full", 1<<10); err != nil {
		t.Errorf("ReadAll of exactly the limit returned %v, want no error", err)
	}

	const want = "endless is larger than 1 KiB"
	if _, err := textfile.ReadAll(rand.Reader, "endless", 1<<10); err == nil || err.Error() != want {
		t.Errorf("ReadAll of an endless stream returned %v, want %q", err, want)
	}
}

func TestReadAllRejectsUTF16WithoutAMark(t *testing.T) {
	if _, err := textfile.ReadAll(strings.NewReader("a\x00b\x00"), "keys", 1<<10); err == nil || !strings.Contains(err.Error(), "save it as UTF-8") {
		t.Errorf("ReadAll returned %v, want the advice to save the file as UTF-8", err)
	}
}
