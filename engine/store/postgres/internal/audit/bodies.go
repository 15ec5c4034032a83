package audit

import (
	"github.com/google/uuid"

	"queues/engine"
)

// bodiesSQL puts the pieces of each large body beside its owners. It finds a message's body
// as codec.DecodeHead does.
const bodiesSQL = `select body, coalesce(m.owners, 0), coalesce(m.bytes, 0), u.body is not null, coalesce(u.queue, 0), coalesce(u.pieces, 0),
		coalesce(p.pieces, 0), coalesce(p.whole, false)
	from (select encode(substr(meta, 18, 16), 'hex')::uuid as body, count(*) as owners,
			max(('x' || encode(substr(meta, 34, 8), 'hex'))::bit(64)::bigint) as bytes
		from message where substr(meta, 1, 1) in ('\x05', '\x07') and length(meta) >= 41 group by 1) m
	full join upload u using (body)
	full join (select body, count(*) as pieces, min(n) = 0 and max(n) = count(*) - 1 as whole from piece group by body) p using (body)`

func (a *audit) bodies() {
	var body engine.LargeBody
	var messages, queue, uploaded, pieces int64
	var upload, whole bool
	a.each(bodiesSQL, []any{(*[16]byte)(&body.ID), &messages, &body.Bytes, &upload, &queue, &uploaded, &pieces, &whole}, func() {
		var rule string
		switch {
		case messages > 1 || messages == 1 && upload:
			rule = "a body with several owners"
		case messages == 0 && !upload:
			rule = "a body without its message"
		case messages == 1 && (!whole || pieces != int64(body.Chunks())):
			rule = "a message without its whole body"
		case queue != 0 && (!whole || pieces != uploaded):
			rule = "an upload that differs from its pieces"
		default:
			return
		}
		a.report(rule, "body %s", uuid.UUID(body.ID))
	})
}
