package api

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/text/encoding"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/triage/payload"
	"queues/gateway"
	"queues/gateway/admin/apitypes"
	"queues/gateway/admin/saved"
	"queues/gateway/internal/jsonapi"
)

const (
	// maxLoadMessages bounds the response and the audit record of one request. Clients send a file in parts.
	maxLoadMessages = 25_000
	// loadBatch is the number of messages in one transaction.
	loadBatch = 100
	// upstreamBatch is 1 because an upstream can accept any part of a batch. There would then be no line from which
	// to continue, and a message could overtake an earlier message of its group.
	upstreamBatch = 1
)

// loadMessages sends the saved messages in the request's body, in their order, up to the first that it cannot send.
func loadMessages(r *request) (any, error) {
	l := &load{
		r:      r,
		queue:  r.query.Get("queue"),
		dryRun: r.flag("dryRun"),
		result: apitypes.Loaded{Queues: map[string]int{}, Messages: []apitypes.SentMessage{}, Unreadable: []int{}},
	}
	if l.queue == "" {
		return nil, jsonapi.Invalid("Set the parameter queue to a queue's name, or to * for the queue that each line names.")
	}

	if l.queue != apitypes.OwnQueues {
		r.vars = map[string]string{"name": l.queue}
		if err := r.checkNames(); err != nil {
			return nil, err
		}
		if _, err := r.open(engine.ActionSend); err != nil {
			return nil, err
		}
	}

	if rejection := r.exchange.BeginTransfer(r.exchange.Request.ContentLength); rejection != nil {
		return nil, jsonapi.FromRejection(rejection)
	}
	body, done := r.exchange.Upload()
	defer done()

	err := l.run(body)
	l.audit()
	if err != nil {
		// A client that is still writing would see a broken connection instead of the error.
		_, _ = io.CopyN(io.Discard, body, saved.MaxLineBytes)
		return nil, err
	}
	return l.result, nil
}

// load is the state of one request to load messages.
type load struct {
	r *request
	// queue and dryRun are parameters of the request.
	queue  string
	dryRun bool

	// grant is for the queue of the batch. Its Queue is nil between batches.
	grant      engine.Grant
	batch      []engine.NewMessage
	batchBytes int
	// places has the place of each message of the batch.
	places []saved.Place
	// reserved is the length of the longest line so far, for which the request holds memory.
	reserved int
	result   apitypes.Loaded
}

func (l *load) run(body io.Reader) error {
	in := saved.NewReader(body, l.r.number("firstLine"))
	in.Reserve = l.reserve

	for {
		m, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return l.stopAt(in.Place(), err)
		}
		if err := l.add(m); err != nil {
			return err
		}
	}

	if err := l.flush(); err != nil {
		return err
	}
	l.result.NextLine = in.NextLine()
	return nil
}

// reserve accounts for the memory of a long line and of its decoded message.
func (l *load) reserve(lineBytes int) error {
	covered := max(l.reserved, engine.ChunkBytes) // by BeginTransfer
	if lineBytes <= covered {
		return nil
	}

	if rejection := l.r.exchange.ReserveMemory(2 * int64(lineBytes-covered)); rejection != nil {
		return jsonapi.FromRejection(rejection)
	}
	l.reserved = lineBytes
	return nil
}

// add checks a message, and adds it to the batch or sends it.
func (l *load) add(m *saved.Message) error {
	switch {
	case l.result.Done+len(l.batch) == maxLoadMessages:
		return l.stopAt(m.Place, invalidFile("One request or list can have at most 25,000 messages. Write one message per line."))
	case l.result.Done < l.r.number("skip"):
		l.advance(m.Place)
		return nil
	case m.Unreadable:
		if err := l.flush(); err != nil {
			return err
		}
		l.result.Unreadable = append(l.result.Unreadable, m.Line)
		l.advance(m.Place)
		return nil
	}

	name, err := l.destination(m)
	if err != nil {
		return l.stopAt(m.Place, err)
	}

	isAlone := m.Stream != nil || len(m.Body) > maxBatchBytes
	if isAlone || !l.fits(name, m) {
		if err := l.flush(); err != nil {
			return err
		}
	}
	if err := l.open(name); err != nil {
		return l.stopAt(m.Place, err)
	}

	if err := l.enqueue(m); err != nil {
		return l.stopAt(m.Place, err)
	}
	return nil
}

// destination returns the name of the queue that a message is for.
func (l *load) destination(m *saved.Message) (string, error) {
	switch {
	case l.queue == apitypes.OwnQueues && m.Queue == "" && compat.IsQueueName(m.Source):
		return m.Source, nil
	case l.queue != apitypes.OwnQueues && (l.r.flag("merge") || m.Queue == "" || m.Queue == l.queue):
		return l.queue, nil
	case m.Queue == "":
		return "", invalidFile(`It has no field "queue". Name the queue to load the file into.`)
	case !compat.IsQueueName(m.Queue):
		return "", invalidFile(`The field "queue" is not the name of a queue.`)
	case l.queue != apitypes.OwnQueues:
		const text = "The message was saved from the queue %s, not from %s. Return each message to its own queue, or merge the queues."
		return "", jsonapi.Errorf(http.StatusBadRequest, "other_queue", text, m.Queue, l.queue)
	}
	return m.Queue, nil
}

// fits reports whether a message for the named queue can join the batch.
func (l *load) fits(name string, m *saved.Message) bool {
	if l.grant.Queue == nil || l.grant.Name.Name != name {
		return false
	}

	limit := loadBatch
	if l.grant.HasUpstream {
		limit = upstreamBatch
	}

	size := len(m.Body)
	for name, value := range m.Attributes {
		size += len(name) + len(m.AttributeType(name)) + len(value)
	}
	const contentTypeBytes = len(engine.ContentTypeAttribute + "String" + engine.ContentBytes)
	return len(l.batch) < limit && l.batchBytes+size+contentTypeBytes <= maxBatchBytes
}

// open authorizes the next batch. A request can last long, so the caller is checked again for each batch.
func (l *load) open(name string) error {
	if l.grant.Queue != nil {
		return nil
	}
	if err := l.r.reidentify(); err != nil {
		return err
	}

	g, err := l.r.api.engine.Open(l.r.ctx, l.r.who, engine.ActionSend, l.r.named(name))
	if engine.HasCode(err, engine.QueueNotFound) && l.queue == apitypes.OwnQueues {
		return invalidFile("There is no queue %s in this region and account. Create it first.", name)
	}
	if err != nil {
		return err
	}

	l.grant = g
	return nil
}

// enqueue checks a message against the batch's queue. It sends a message at once if a batch cannot hold it.
func (l *load) enqueue(m *saved.Message) (err error) {
	if m.GroupID == nil {
		m.GroupID = l.r.query.Given("groupId")
	}
	if l.grant.Kind == engine.FIFO {
		// The old ID may still be in the deduplication window, so the queue would drop the message.
		m.DedupID = new(rand.Text())
	}

	var source *engine.QueueName
	if l.grant.IsArchive() {
		if source, err = l.archivedFrom(m); err != nil {
			return err
		}
	}
	if m.Stream != nil {
		return l.sendStream(m, source)
	}

	checked, err := m.Check(l.grant.Queue)
	if err != nil && translate(err).Code == "message_too_large" && len(m.Body) <= topic.MaxEnvelopeBytes && payload.IsEnvelope(m.Body) {
		// Topics deliver an envelope whatever its size, so a queue must be able to take it back. The permission keeps
		// ordinary senders within the limit.
		if !l.r.may(l.grant.Queue, engine.ActionEdit) {
			return jsonapi.StatusError(http.StatusForbidden, "Loading an SNS envelope above the queue's size limit needs queue:Edit on "+l.grant.Name.Name)
		}
		checked, err = m.Check(l.grant.WithoutSizeLimit().Queue)
	}
	if err != nil {
		return err
	}

	checked.Sender = l.r.who.ID
	checked.ArchivedFrom = source
	l.batch = append(l.batch, checked)
	l.places = append(l.places, m.Place)
	l.batchBytes += checked.Size()
	return nil
}

// archivedFrom checks that the caller wants to load a message into an archive, and returns the message's source, if any.
// The caller must be allowed to send to that source, because a replay will.
func (l *load) archivedFrom(m *saved.Message) (*engine.QueueName, error) {
	if !l.r.flag("force") {
		const text = "The queue %s is an archive. Loaded messages can push its oldest messages out, " +
			"and a Deny protects them only if their source queue still has it and still uses this archive."
		return nil, jsonapi.Errorf(http.StatusBadRequest, "into_archive", text, l.grant.Name.Name)
	}
	if !compat.IsQueueName(m.Source) {
		return nil, nil
	}

	name := l.r.named(m.Source)
	if _, err := l.r.api.engine.Open(l.r.ctx, l.r.who, engine.ActionSend, name); unlessQueueDeleted(err) != nil {
		return nil, err
	}
	return &name, nil
}

// sendStream sends a message whose body is streamed. A dry run reads the body in order to measure it.
func (l *load) sendStream(m *saved.Message, source *engine.QueueName) (err error) {
	var size int64
	if l.dryRun {
		size, err = io.Copy(io.Discard, io.LimitReader(m.Stream, engine.MaxBodyBytes+1))
		if err != nil {
			return err
		}
	}

	checked, err := m.CheckStreamed(l.grant.Queue, size)
	if err != nil {
		return err
	}

	if !l.dryRun {
		checked.Sender = l.r.who.ID
		checked.ArchivedFrom = source
		streamed, err := l.grant.SendStream(l.r.ctx, checked, engine.Stream{Reader: m.Stream, Length: -1})
		if err != nil {
			return err
		}
		l.record(&checked, streamed.Sent)
	}

	l.result.Queues[l.grant.Name.Name]++
	l.advance(m.Place)
	return nil
}

// flush sends the batch atomically.
func (l *load) flush() error {
	defer func() {
		l.grant = engine.Grant{}
		l.batch = nil
		l.places = nil
		l.batchBytes = 0
	}()
	if len(l.batch) == 0 {
		return nil
	}

	if !l.dryRun {
		// enqueue has checked the sizes.
		sent, err := l.grant.WithoutSizeLimit().Send(l.r.ctx, l.batch)
		if err != nil {
			return l.errorAt(l.places[0], err)
		}

		l.r.recordSend(l.grant.ID, len(sent))
		for i, s := range sent {
			l.record(&l.batch[i], s)
		}
	}

	l.result.Queues[l.grant.Name.Name] += len(l.batch)
	for _, place := range l.places {
		l.advance(place)
	}
	return nil
}

func (l *load) record(m *engine.NewMessage, sent engine.Sent) {
	result := jsonapi.ResultOf(l.grant.Queue, m, sent)
	l.result.Messages = append(l.result.Messages, result)
	l.r.exchange.AuditMessage(result.MessageID)
}

// advance counts the message at a place as done.
func (l *load) advance(place saved.Place) {
	l.result.Done++
	l.result.LastLine = place.Line
}

// stopAt sends the messages before a place, so that the user can continue from it, and returns the place's error.
func (l *load) stopAt(place saved.Place, cause error) error {
	if err := l.flush(); err != nil {
		return err
	}
	return l.errorAt(place, cause)
}

// errorAt returns an error that names a place, and says what has been done before it.
func (l *load) errorAt(place saved.Place, cause error) error {
	_, isNotBase64 := errors.AsType[base64.CorruptInputError](cause)
	format, isMalformed := errors.AsType[saved.FormatError](cause)
	switch {
	case errors.Is(cause, gateway.ErrRejected):
		cause = jsonapi.FromRejection(l.r.exchange.Rejection())
	case isMalformed:
		cause = invalidFile("%s", format)
	case isNotBase64 || errors.Is(cause, io.ErrUnexpectedEOF):
		cause = invalidFile(`With the contentType bytes, the field "body" must be standard base64 with padding.`)
	case errors.Is(cause, encoding.ErrInvalidUTF8):
		cause = invalidFile(`The field "body" is not valid UTF-8.`)
	}

	e := *translate(cause)
	e.Message = place.String() + ": " + e.Message
	e.Details.Loaded = l.result
	return errors.Join(&e, cause)
}

func invalidFile(format string, args ...any) error {
	return jsonapi.Errorf(http.StatusBadRequest, "invalid_file", format, args...)
}

// audit records how many messages each queue got.
func (l *load) audit() {
	if l.dryRun {
		l.r.markUnchanged()
		return
	}

	counts := []string{fmt.Sprint(len(l.result.Messages), " sent")}
	for _, name := range slices.Sorted(maps.Keys(l.result.Queues)) {
		counts = append(counts, fmt.Sprint(l.result.Queues[name], " to ", name))
	}
	l.r.exchange.AuditNamespace(l.r.space)
	l.r.audit("%s", strings.Join(counts, ", "))
}
