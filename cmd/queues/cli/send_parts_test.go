package cli

import (
	"io"
	"strings"
	"testing"
)

func TestLongValueOfShortLinesIsStreamedInFullBuffers(t *testing.T) {
	t.Parallel()
	const bufferBytes = 32 << 10
	input := strings.Repeat("{\n", maxBufferedBytes)

	var streamed strings.Builder
	writes := 0
	parts := &splitter{stream: func(part io.Reader) error {
		_, err := io.CopyBuffer(writerFunc(func(p []byte) (int, error) {
			writes++
			return streamed.Write(p)
		}), part, make([]byte, bufferBytes))
		return err
	}}
	if err := parts.run(strings.NewReader(input), true); err != nil {
		t.Fatal(err)
	}

	if streamed.String() != input {
		t.Errorf("the %d streamed bytes differ from the %d bytes of the input", streamed.Len(), len(input))
	}
	if want := len(input) / bufferBytes; writes != want {
		t.Errorf("the input was streamed in %d writes, want %d", writes, want)
	}
}
