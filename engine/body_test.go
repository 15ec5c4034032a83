package engine_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"queues/engine"
)

const chunk = engine.ChunkBytes

// faultyChunkStore wraps a store to track uploads and to inject faults into chunk calls.
type faultyChunkStore struct {
	engine.Store
	put     int
	dropped int
	last    []byte
	putErr  error
	spoil   func(index int, data []byte) ([]byte, error)
}

func (s *faultyChunkStore) PutChunk(ctx context.Context, put engine.PutChunkParams) error {
	s.put++
	s.last = bytes.Clone(put.Data)
	if put.Index > 0 && s.putErr != nil {
		return s.putErr
	}
	return s.Store.PutChunk(ctx, put)
}

func (s *faultyChunkStore) DropUpload(ctx context.Context, body engine.BodyID) error {
	if ctx.Err() == nil {
		s.dropped++
	}
	return s.Store.DropUpload(ctx, body)
}

func (s *faultyChunkStore) Chunk(ctx context.Context, body engine.BodyID, index int) ([]byte, error) {
	data, err := s.Store.Chunk(ctx, body, index)
	if err != nil || s.spoil == nil {
		return data, err
	}
	return s.spoil(index, bytes.Clone(data))
}

// withChunks runs f with a queue that accepts messages of up to 4 MiB.
func withChunks(t *testing.T, o engine.Options, kind engine.Kind, f func(t *testing.T, b *bubble, p *faultyChunkStore)) {
	t.Helper()
	var p *faultyChunkStore
	inWrappedBubble(t, o, func(s engine.Store) engine.Store {
		p = &faultyChunkStore{Store: s}
		return p
	}, func(t *testing.T, b *bubble) {
		b.queue = b.createAs("large", kind, engine.Settings{MaxMessageBytes: 4 * chunk, ContentDedup: kind == engine.FIFO})
		f(t, b, p)
	})
}

func (b *bubble) stream(body io.Reader, length int64) (engine.Streamed, error) {
	m := engine.NewMessage{Message: engine.Message{Group: "g"}}
	return b.openFor(engine.ActionSend).SendStream(b.t.Context(), m, engine.Stream{Reader: body, Length: length})
}

func (b *bubble) mustStream(body string) engine.Streamed {
	b.t.Helper()
	sent, err := b.stream(strings.NewReader(body), -1)
	if err != nil {
		b.t.Fatal(err)
	}
	return sent
}

func (b *bubble) fetch(handle string, from, to int64) (string, error) {
	b.t.Helper()
	g, err := b.OpenHandle(b.t.Context(), who, engine.ActionFetch, handle)
	if err != nil {
		b.t.Fatal(err)
	}
	body, err := g.ReceivedBody(b.t.Context(), handle)
	if err != nil {
		return "", err
	}
	var got strings.Builder
	err = body.Copy(b.t.Context(), &got, from, min(to, body.Bytes))
	return got.String(), err
}

func encrypting(on bool) engine.Options {
	o := engine.Options{MaxInline: 2 * chunk}
	if on {
		o.Encrypts = func(*engine.Queue) (bool, error) { return true, nil }
	}
	return o
}

func TestLargeAndBinaryBodiesRoundTrip(t *testing.T) {
	t.Parallel()
	full := strings.Repeat("0123456789abcdef", chunk/16)
	for name, test := range map[string]struct {
		body    string
		chunks  int
		pointer bool
	}{
		"a byte of text":                 {"a", 0, false},
		"a byte of binary":               {"\x00", 1, true},
		"a chunk of text":                {full, 0, false},
		"a chunk of binary":              {full[1:] + "\xff", 1, true},
		"a character across the border":  {full[1:] + "€", 2, false},
		"half a character at the end":    {full + "€"[:2], 2, true},
		"the longest that is read whole": {full + full, 2, false},
		"a byte more":                    {full + full + "x", 3, true},
	} {
		for _, encrypted := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", encrypted ", encrypted), func(t *testing.T) {
				withChunks(t, encrypting(encrypted), engine.Standard, func(t *testing.T, b *bubble, p *faultyChunkStore) {
					size := int64(len(test.body))
					length := int64(-1)
					if encrypted {
						length = size
					}

					sum := sha256.Sum256([]byte(test.body))
					sent, err := b.stream(iotest.DataErrReader(strings.NewReader(test.body)), length)
					if err != nil || sent.Bytes != size || sent.Digest != string(sum[:]) || p.put != test.chunks || p.dropped != 0 {
						t.Fatalf("SendStream = %d bytes with the digest %x in %d chunks, %d drops, %v; want %d bytes with %x in %d chunks and no drops", sent.Bytes, sent.Digest, p.put, p.dropped, err, size, sum, test.chunks)
					}
					plain := strings.HasSuffix(test.body, string(p.last))
					if p.put > 0 && plain == encrypted {
						t.Errorf("the last chunk is plaintext: %t, want %t", plain, !encrypted)
					}

					d := b.receiveOne()
					want := test.body
					if test.pointer {
						want = fmt.Sprintf(`{"queuesLargeBody":{"size":%d,"sha256":"%x","url":"/live/v1/body"}}`, size, sum)
					}
					if d.Body != want || d.Large != nil || (d.Pointer != nil) != test.pointer {
						t.Errorf("received %.200q, pointer %v, want %.200q", d.Body, d.Pointer, want)
					}

					for _, from := range []int64{0, max(0, size-3)} {
						if got, err := b.fetch(d.Handle, from, size); got != test.body[from:] || err != nil {
							t.Errorf("fetched %d bytes from %d, %v; want the rest of %d", len(got), from, err, size)
						}
					}
				})
			})
		}
	}
}

func TestFailedUploadsAreDropped(t *testing.T) {
	t.Parallel()
	zeros := func(n int) io.Reader { return bytes.NewReader(make([]byte, n)) }
	code := func(c engine.Code) error { return &engine.Error{Code: c} }
	unread := iotest.ErrReader(errors.New("the body was read"))
	for name, test := range map[string]struct {
		body    io.Reader
		length  int64
		putErr  error
		want    error
		dropped int
	}{
		"announced too long":    {unread, 4*chunk + 1, nil, code(engine.MessageTooLong), 0},
		"announced over limits": {unread, 4 * chunk, nil, code(engine.QueueFull), 0},
		"broken off":            {io.MultiReader(zeros(chunk+9), iotest.ErrReader(io.ErrUnexpectedEOF)), -1, nil, io.ErrUnexpectedEOF, 1},
		"shorter than said":     {zeros(chunk + 9), chunk + 10, nil, code(engine.Internal), 1},
		"longer than said":      {zeros(10), 9, nil, code(engine.Internal), 0},
		"over limits":           {zeros(4 * chunk), -1, nil, code(engine.QueueFull), 1},
		"ended by the store":    {zeros(chunk + 9), -1, code(engine.BodyGone), code(engine.Unavailable), 1},
		"a chunk in doubt":      {zeros(chunk + 9), -1, code(engine.OutcomeUnknown), code(engine.Unavailable), 1},
	} {
		t.Run(name, func(t *testing.T) {
			withChunks(t, engine.Options{MaxBytes: engine.ByteLimits{Queue: 3 * chunk}}, engine.Standard, func(t *testing.T, b *bubble, p *faultyChunkStore) {
				p.putErr = test.putErr
				_, err := b.stream(test.body, test.length)
				if !errors.Is(err, test.want) && !engine.HasCode(err, engine.ErrorCode(test.want)) || p.dropped != test.dropped {
					t.Errorf("SendStream = %v with %d dropped uploads, want code %d and %d", err, p.dropped, engine.ErrorCode(test.want), test.dropped)
				}
				if counts, _ := b.openFor(engine.ActionInspect).Counts(t.Context()); counts.Visible != 0 {
					t.Errorf("%d messages are visible after a failed upload, want none", counts.Visible)
				}
			})
		})
	}

	withChunks(t, engine.Options{}, engine.Standard, func(t *testing.T, b *bubble, p *faultyChunkStore) {
		if _, err := b.stream(zeros(9*chunk), -1); !engine.HasCode(err, engine.MessageTooLong) || p.put != 4 || p.dropped != 1 {
			t.Errorf("SendStream of 9 chunks = %v after %d chunks and %d drops, want MessageTooLong after 4 and 1", err, p.put, p.dropped)
		}

		long := engine.NewMessage{Message: engine.Message{Body: strings.Repeat("x", chunk+1)}}
		p.putErr = code(engine.Unavailable)
		if _, err := b.openFor(engine.ActionSend).Send(t.Context(), []engine.NewMessage{long}); err == nil || p.dropped != 2 {
			t.Errorf("Send with a failing store = %v with %d drops in total, want an error and 2", err, p.dropped)
		}

		edit := engine.Edit{Sequence: 1, Op: engine.EditMove, Target: b.openFor(engine.ActionSend).ID, Content: &long}
		_, err := b.openFor(engine.ActionEdit).Edit(t.Context(), engine.EditParams{Edits: []engine.Edit{edit}}, b.openFor(engine.ActionSend))
		if !engine.HasCode(err, engine.MessageTooLong) {
			t.Errorf("Edit with a large body = %v, want MessageTooLong", err)
		}
	})
}

func TestStreamsAndSendsShareContentIDs(t *testing.T) {
	t.Parallel()
	withChunks(t, engine.Options{}, engine.FIFO, func(t *testing.T, b *bubble, _ *faultyChunkStore) {
		for _, body := range []string{"short", strings.Repeat("x", chunk+1), strings.Repeat("x", chunk+2)} {
			first := b.mustStream(body)
			again, err := b.openFor(engine.ActionSend).Send(t.Context(), []engine.NewMessage{{Message: engine.Message{Body: body, Group: "g"}}})
			if err != nil || first.Duplicate || !again[0].Duplicate || again[0].ID != first.ID {
				t.Errorf("%d bytes: SendStream = %+v, then Send = %+v, %v; want a new message and then its duplicate", len(body), first.Sent, again, err)
			}
		}
	})
}

// memoryBudget is an [engine.Receiver] with a memory budget in bytes.
type memoryBudget int64

func (b *memoryBudget) Take(n int64) bool {
	if n > int64(*b) {
		return false
	}
	*b -= memoryBudget(n)
	return true
}

func (*memoryBudget) Waiting(bool) {}

func TestReceiveReturnsFewerLargeMessages(t *testing.T) {
	t.Parallel()
	withChunks(t, engine.Options{MaxInline: 3 * chunk}, engine.FIFO, func(t *testing.T, b *bubble, _ *faultyChunkStore) {
		for _, name := range "abcde" {
			b.mustStream(string(name) + strings.Repeat("x", chunk))
		}
		b.mustStream("f")

		for _, step := range []struct {
			room memoryBudget
			want string
		}{{chunk, "overloaded"}, {9 * chunk, "ab"}, {2 * chunk, "c"}, {9 * chunk, "def"}} {
			res, err := b.openFor(engine.ActionReceive).Receive(t.Context(), engine.ReceiveParams{Max: 10, Receiver: &step.room})
			got := ""
			if engine.HasCode(err, engine.Overloaded) {
				got = "overloaded"
			}
			for _, d := range res.Messages {
				got += d.Body[:1]
				if d.Receives != 1 {
					t.Errorf("%.1s was received %d times, want 1", d.Body, d.Receives)
				}
				b.openFor(engine.ActionAcknowledge).Acknowledge(t.Context(), engine.AcknowledgeHandlesParams{Handles: []string{d.Handle}})
			}

			if got != step.want {
				t.Fatalf("Receive = %q, %v; want %q", got, err, step.want)
			}
		}
	})
}

func TestAttemptWithLargeMessagesIsRepeated(t *testing.T) {
	t.Parallel()
	withChunks(t, engine.Options{MaxInline: 2 * chunk}, engine.FIFO, func(t *testing.T, b *bubble, _ *faultyChunkStore) {
		b.mustStream(strings.Repeat("a", chunk+1))
		b.mustStream(strings.Repeat("b", chunk+1))

		for try := range 2 {
			res, err := b.openFor(engine.ActionReceive).Receive(t.Context(), engine.ReceiveParams{Max: 10, AttemptID: "x"})
			if err != nil || len(res.Messages) != 1 || res.Messages[0].Body[0] != 'a' {
				t.Fatalf("try %d: Receive = %d messages, %v; want only the first", try, len(res.Messages), err)
			}
		}
	})
}

func TestZeroTimeoutUsesUpNoReceiveOfOtherMessages(t *testing.T) {
	t.Parallel()
	withChunks(t, engine.Options{MaxInline: 2 * chunk}, engine.Standard, func(t *testing.T, b *bubble, _ *faultyChunkStore) {
		redrive := &engine.Redrive{Target: b.openFor(engine.ActionSend).Name, MaxReceives: 1}
		b.queue = b.createAs("source", engine.Standard, engine.Settings{MaxMessageBytes: 4 * chunk, Redrive: redrive})
		b.mustStream(strings.Repeat("a", chunk+1))
		b.mustStream(strings.Repeat("b", chunk+1))

		for _, want := range []byte("ab") {
			res, err := b.openFor(engine.ActionReceive).Receive(t.Context(), engine.ReceiveParams{Max: 10, Visibility: new(time.Duration)})
			if err != nil || len(res.Messages) != 1 || res.Messages[0].Body[0] != want {
				t.Fatalf("Receive = %d messages, %v; want only %c", len(res.Messages), err, want)
			}
		}
	})
}

func TestZeroTimeoutCountsOnlyDeliveredMessages(t *testing.T) {
	t.Parallel()
	withChunks(t, engine.Options{MaxInline: 2 * chunk}, engine.Standard, func(t *testing.T, b *bubble, _ *faultyChunkStore) {
		b.mustStream(strings.Repeat("a", chunk+1))
		b.mustStream(strings.Repeat("b", chunk+1))

		res, err := b.openFor(engine.ActionReceive).Receive(t.Context(), engine.ReceiveParams{Max: 10, Visibility: new(time.Duration)})
		if err != nil || len(res.Messages) != 1 {
			t.Fatalf("Receive = %d messages, %v; want 1", len(res.Messages), err)
		}

		for _, want := range []int{2, 1} {
			if d := b.receiveOne(); d.Receives != want {
				t.Errorf("%.1s was received %d times, want %d", d.Body, d.Receives, want)
			}
		}
	})
}

func TestCorruptBodyIsNeverDelivered(t *testing.T) {
	t.Parallel()
	body := strings.Repeat("x", chunk+9)
	for name, spoil := range map[string]func(int, []byte) ([]byte, error){
		"a bit": func(i int, data []byte) ([]byte, error) {
			data[0] ^= byte(1 - i)
			return data, nil
		},
		"cut short": func(i int, data []byte) ([]byte, error) { return data[i:], nil },
		"missing":   func(int, []byte) ([]byte, error) { return nil, &engine.Error{Code: engine.BodyGone} },
	} {
		for _, encrypted := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", encrypted ", encrypted), func(t *testing.T) {
				withChunks(t, encrypting(encrypted), engine.Standard, func(t *testing.T, b *bubble, p *faultyChunkStore) {
					b.mustStream(body)
					handle := b.receiveOne().Handle
					b.mustStream(body)
					b.send(0, "behind")

					p.spoil = spoil
					if got, err := b.fetch(handle, 0, 9*chunk); err == nil || len(got) == len(body) {
						t.Errorf("fetching a corrupt body = %d bytes, %v; want an error before all %d bytes", len(got), err, len(body))
					}

					if got, err := b.fetch(handle, chunk+1, 9*chunk); err == nil && !encrypted {
						t.Errorf("resuming the download of a corrupt body = %d bytes, nil; want an error", len(got))
					}

					if d := b.receiveOne(); d.Body != "behind" || d.Receives != 1 {
						t.Errorf("the next Receive = %.20q with the receive count %d, want \"behind\" and 1", d.Body, d.Receives)
					}
					if got := b.Corruption(); got.Found == 0 || !got.Recent {
						t.Errorf("Corruption() = %+v, want a recent corrupt message", got)
					}
				})
			})
		}
	}
}

func TestReceiveOfABodyThatCannotBeReadNow(t *testing.T) {
	t.Parallel()
	withChunks(t, engine.Options{}, engine.Standard, func(t *testing.T, b *bubble, p *faultyChunkStore) {
		b.mustStream(strings.Repeat("x", chunk+1))
		p.spoil = func(int, []byte) ([]byte, error) { return nil, &engine.Error{Code: engine.Unavailable} }
		g := b.openFor(engine.ActionReceive)
		if _, err := g.Receive(t.Context(), engine.ReceiveParams{Max: 1}); !engine.HasCode(err, engine.Unavailable) {
			t.Errorf("Receive = %v, want Unavailable", err)
		}

		purged := false
		p.spoil = func(int, []byte) ([]byte, error) {
			purged = p.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: g.ID}) == nil
			return nil, &engine.Error{Code: engine.BodyGone}
		}
		res, err := g.Receive(t.Context(), engine.ReceiveParams{Max: 1})
		if !purged || err != nil || len(res.Messages) != 0 {
			t.Errorf("Receive during a purge (purged: %t) = %d messages, %v; want a purge, no messages and no error", purged, len(res.Messages), err)
		}
	})
}

func TestOnlyAPeekOpensABody(t *testing.T) {
	t.Parallel()
	withChunks(t, encrypting(true), engine.Standard, func(t *testing.T, b *bubble, _ *faultyChunkStore) {
		b.mustStream("\x00binary")
		res, _ := b.openFor(engine.ActionInspect).Peek(t.Context(), engine.PeekParams{})
		if m := res.Messages[0]; m.Large != nil || m.BodyBytes != 7 {
			t.Errorf("Peek with a grant to inspect = %+v, want no Large and BodyBytes 7", m)
		}

		res, _ = b.openFor(engine.ActionPeek).Peek(t.Context(), engine.PeekParams{})
		if _, err := b.openFor(engine.ActionInspect).PeekedBody(&res.Messages[0]); err == nil {
			t.Error("PeekedBody with a grant to inspect succeeded, want an error")
		}

		body, _ := b.openFor(engine.ActionPeek).PeekedBody(&res.Messages[0])
		if start, err := body.ReadPrefix(t.Context(), 4); start != "\x00bin" {
			t.Errorf("ReadPrefix(4) = %q, %v; want %q", start, err, "\x00bin")
		}
	})
}
