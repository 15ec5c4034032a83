package engine

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"
)

// BodyPath is the URL path on the API port from which a consumer downloads a body with its receipt handle.
const BodyPath = "/live/v1/body"

// DefaultMaxInline is the default of [Options].MaxInline.
const DefaultMaxInline = 16 << 20

// Pointer tells a consumer where to download a body that cannot be returned inline.
type Pointer struct {
	Size int64 `json:"size"`
	// SHA256 is hexadecimal.
	SHA256 string `json:"sha256"`
	URL    string `json:"url"`
}

// PointerTo returns the [Pointer] that a consumer receives in place of a large body. It holds the body's
// size, its digest and a download URL under baseURL.
func PointerTo(b *LargeBody, baseURL string) *Pointer {
	return &Pointer{Size: b.Bytes, SHA256: hex.EncodeToString([]byte(b.Digest)), URL: baseURL + BodyPath}
}

// Body returns the JSON text that a consumer receives in place of the real body.
func (p *Pointer) Body() string {
	text, _ := json.Marshal(map[string]*Pointer{"queuesLargeBody": p}) // texts and numbers cannot fail
	return string(text)
}

// LooksLikePointer reports whether body starts like the result of [Pointer.Body]. That is no proof,
// because any sender can write such a body.
func LooksLikePointer(body string) bool { return strings.HasPrefix(body, `{"queuesLargeBody":`) }

// BodyOptions controls whether a receive returns a chunked body inline or as a [Pointer].
type BodyOptions struct {
	// BaseURL is the server's URL, for use in a [Pointer].
	BaseURL string
	// MaxInline lowers [Options].MaxInline, unless it is zero.
	MaxInline int64
	// AcceptsBinary is true if the API can encode binary data. A [ContentBytes] body is then returned inline up to
	// [MaxInlineBytes], whether or not it is valid text.
	AcceptsBinary bool
	// Fits, if not nil, is called for each body that was read inline. If it returns false, the body is
	// replaced by a pointer.
	Fits func(*Delivery) bool
}

// maxToClaim returns how many messages a receive may claim, which is normally p.Max.
//
// A receive releases the messages whose large bodies do not fit in its response. That would prevent a FIFO
// receive from being repeated by its attempt ID. With a visibility timeout of zero, it would also let
// another receive dead-letter messages that were never delivered. In those cases the result is the number
// of messages that fit even at the queue's maximum size.
func (g Grant) maxToClaim(p *ReceiveParams) int {
	timeout := g.VisibilityTimeout
	if p.Visibility != nil {
		timeout = *p.Visibility
	}

	isRepeatable := p.AttemptID != "" && g.Kind == FIFO
	risksDeadLettering := timeout == 0 && g.Redrive != nil
	releaseIsHarmful := isRepeatable || risksDeadLettering
	readsBinary := p.BodyOptions.AcceptsBinary && g.MaxSize() > 0
	readsChunks := g.MaxSize() > ChunkBytes || readsBinary
	if !releaseIsHarmful || !readsChunks {
		return p.Max
	}

	return min(p.Max, int(max(1, g.engine.options.MaxInline/g.MaxSize())))
}

// resolveLargeBodies replaces the chunked body of each delivery with its content, or with a [Pointer] if the consumer
// cannot accept it inline. That choice never depends on load. If memory is short, the receive returns
// fewer messages or fails with Overloaded. It keeps the first messages and releases the rest, which
// preserves FIFO order.
func (e *Engine) resolveLargeBodies(ctx context.Context, params *ReceiveParams, res *ReceiveResult) error {
	all := res.Messages
	options := params.BodyOptions
	if options.MaxInline <= 0 || options.MaxInline > e.options.MaxInline {
		options.MaxInline = e.options.MaxInline
	}

	kept := options.reserveInline(all, params.Receiver)
	var err error
	if kept == 0 {
		err = &Error{Code: Overloaded, Text: "not enough memory is free to return a large message; try again"}
	}

	rest := all[kept:]
	for i := range kept {
		err = options.fill(ctx, e.store, &all[i])
		if err == nil {
			continue
		}

		kept = i
		rest = all[i:]
		if errors.Is(err, ErrMessageCorrupt) || HasCode(err, BodyGone) {
			rest = all[i+1:]
			err = e.withholdIfCorrupt(ctx, params.Queue, all[i], res)
		}
		break
	}

	if len(rest) > 0 {
		e.releaseSurplus(context.WithoutCancel(ctx), params.Queue, rest)
		clear(rest)
	}

	res.Messages = all[:kept]
	res.More = res.More || kept < len(all)
	if kept > 0 {
		return nil
	}
	return err
}

// releaseSurplus undoes the receive of messages that were claimed but will not be returned. A store can
// release only in-flight messages, so it first extends visibility timeouts that have expired or are about
// to. If either step fails, the messages become visible when their timeouts expire.
func (e *Engine) releaseSurplus(ctx context.Context, queue QueueID, surplus []Delivery) {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()

	hide := ChangeVisibilityParams{Queue: queue}
	soon := e.clock.Now().Add(releaseTimeout)
	for _, d := range surplus {
		if d.Deadline.Before(soon) {
			hide.Changes = append(hide.Changes, Change{Ref: d.Ref, Timeout: releaseTimeout})
		}
	}
	if len(hide.Changes) > 0 {
		_, _ = e.store.ChangeVisibility(ctx, hide)
	}

	_ = e.release(ctx, queue, surplus, 0)
}

// inlineBytes returns the size of the delivery's chunked body if it will be returned inline, and zero
// otherwise.
func (o *BodyOptions) inlineBytes(d *Delivery) int64 {
	if d.Large == nil || d.Large.Bytes > o.MaxInline {
		return 0
	}

	carried := d.Large.Text
	if o.AcceptsBinary && d.ContentType() == ContentBytes {
		carried = d.Large.Bytes <= MaxInlineBytes
	}
	if !carried {
		return 0
	}
	return d.Large.Bytes
}

// reserveInline returns how many of the leading deliveries fit in the response, and reserves memory from r
// for their inline bodies. If a response with several messages includes a chunked body, its total size
// stays within MaxInline.
func (o *BodyOptions) reserveInline(all []Delivery, r Receiver) (n int) {
	var held, need, kept int64
	for i := range all {
		held += int64(all[i].MemorySize())
	}

	for ; n < len(all); n++ {
		inline := o.inlineBytes(&all[n])
		small := int64(all[n].MemorySize())
		if n > 0 && need+inline > 0 && need+inline+kept+small > o.MaxInline {
			break
		}
		need += inline
		kept += small
	}

	// Memory that the store reserved for the surplus messages is reused for the remaining messages.
	for ; r != nil && n > 0 && need+kept > held && !r.Take(need+kept-held); n-- {
		need -= o.inlineBytes(&all[n-1])
		kept -= int64(all[n-1].MemorySize())
	}
	return n
}

// fill loads a delivery's chunked body into d.Body and clears d.Large. If the consumer cannot accept the
// body inline, d.Body gets a [Pointer] with a download URL instead. It does nothing if the body is not
// chunked.
func (o *BodyOptions) fill(ctx context.Context, store Store, d *Delivery) error {
	large := d.Large
	if large == nil {
		return nil
	}

	body := newBody(store, &d.Message)
	isInline := o.inlineBytes(d) > 0
	d.Large = nil
	d.Binary = !large.Text

	if isInline {
		text, err := body.ReadPrefix(ctx, large.Bytes)
		if err != nil {
			return err
		}
		d.Body = text
		if o.Fits == nil || o.Fits(d) {
			return nil
		}
	}

	d.Pointer = PointerTo(large, o.BaseURL)
	d.Body = d.Pointer.Body()
	return nil
}

// withholdIfCorrupt treats a delivery whose body cannot be read as corrupt, unless the
// message was merely deleted or received again in the meantime.
func (e *Engine) withholdIfCorrupt(ctx context.Context, queue QueueID, d Delivery, res *ReceiveResult) error {
	_, err := e.store.Received(ctx, queue, d.Ref)
	if HasCode(err, MessageGone) || HasCode(err, StaleReceipt) || HasCode(err, QueueNotFound) {
		return nil
	}

	withheld := Withheld{Corrupt: []Delivery{d}}
	return withheld.GiveBack(ctx, e.store, queue, res)
}
