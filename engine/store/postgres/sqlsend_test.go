//go:build postgres

package postgres

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"queues/compat"
	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/store"
	"queues/protocol"
	"queues/protocol/sqs"
)

// sendCase is a message for both SendMessage and the SQL function.
type sendCase struct {
	body                            string
	group, dedup, trace, attributes *string
	delay                           *int32
}

func sendCasesOfAllKinds() (all []sendCase) {
	for _, id := range []*string{nil, new(""), new("!~"), new("a b"), new("a\n"), new("é"), new("\x7f"), new(strings.Repeat("i", 128)), new(strings.Repeat("i", 129))} {
		all = append(all, sendCase{body: "é", group: id}, sendCase{body: "b", group: id, dedup: new("d")}, sendCase{body: "b", group: new("g"), dedup: id})
	}
	for _, delay := range []int32{-1, 0, 1, 900, 901} {
		all = append(all, sendCase{body: "b", group: new("g"), delay: &delay})
	}
	return all
}

func sendCasesOfContent() (all []sendCase) {
	with := func(attributes string) { all = append(all, sendCase{body: "b", attributes: &attributes}) }
	attribute := func(name, dataType, value string) {
		text, _ := json.Marshal(map[string]any{name: map[string]string{"DataType": dataType, "StringValue": value}})
		with(string(text))
	}
	x := func(n int) string { return strings.Repeat("x", n) }
	for _, text := range []string{
		"", " ", "\t\r\n", "\x01", "\x08", "\x0b", "\x0c", "\x0e", "\x1f", "\x7f\u0085", "\ud7ff\ue000\ufffd", "a\ufffe", "\uffff", "\U00010000\U0010ffff", `\x41'"`,
		x(249), x(250), x(1016), x(1017), x(1024), x(1025), strings.Repeat("é", 512), strings.Repeat("é", 513),
	} {
		all = append(all, sendCase{body: text}, sendCase{body: "b", trace: &text})
		attribute("a", "String", text)
		attribute("a", "String."+text, "v")
	}
	for _, name := range []string{"", "a.B-c_9", ".a", "a.", "a..b", "AwS.a", "amazon.a", "aws", "awsa.b", "a b", "a\n", "a*", "€", x(256), x(257)} {
		attribute(name, "String", "v")
	}
	for _, dataType := range []string{"", "string", "Strings", ".String", "Number.int", "Binary"} {
		attribute("a", dataType, "1")
	}
	for _, number := range strings.Split("0|-0|+1|--1|1.|.5|.|1.2.3|e5|1e|1E+5|1e-99999999|1e-999999999|0e999|1e126|1.1e126|10e125|10e126|0.01e128|0.01e129|"+
		"-1e128|-2e128|NaN|0x1|1_0| 1|1\n|١|00"+strings.Repeat("9", 38)+"00|"+strings.Repeat("9", 39), "|") {
		attribute("a", "Number", number)
	}
	for _, value := range []string{"", "AP8=", "AP8", `AAAA\nAA==`, "A===", "AA==AAAA", "!!!!", x(1352), x(1356)} {
		with(`{"a": {"DataType": "Binary", "BinaryValue": "` + value + `"}}`)
	}
	for _, value := range []string{
		`null`, `true`, `[]`, `{}`, `{"DataType": "String"}`, `{"StringValue": "v"}`, `{"DataType": "String", "BinaryValue": "AAAA"}`,
		`{"DataType": "Number", "StringValue": 1}`, `{"DataType": "String", "StringValue": "v", "BinaryValue": null}`,
		`{"DataType": "String", "StringValue": "v", "BinaryValue": "AAAA"}`, `{"DataType": "String", "StringValue": "v", "StringListValues": ["v"]}`,
	} {
		with(`{"a": ` + value + `}`)
	}
	with(`[]`)
	var list []string
	for i := range 12 {
		with("{" + strings.Join(list, ",") + "}")
		list = append(list, fmt.Sprintf(`"%c%s": {"DataType": "String", "StringValue": "v"}`, 'e'-4*i%5, x(i)))
	}
	return all
}

// sendMessage returns why SendMessage rejects the case, if it does.
func (c sendCase) sendMessage(b *manualNode, service *compat.Service, q *store.Entry) error {
	in := &sqs.SendMessageInput{
		QueueURL: new("http://localhost/000000000000/" + q.Name.Name), MessageBody: &c.body,
		MessageGroupID: c.group, MessageDeduplicationID: c.dedup, DelaySeconds: c.delay,
	}
	if c.trace != nil {
		in.MessageSystemAttributes = map[string]sqs.MessageAttributeValue{"AWSTraceHeader": {DataType: new("String"), StringValue: c.trace}}
	}
	if c.attributes != nil {
		if err := json.Unmarshal([]byte(*c.attributes), &in.MessageAttributes); err != nil {
			return err
		}
	}
	caller := compat.Caller{Account: q.Name.Account, Region: q.Name.Region, Principal: b.sql.Config().User, BaseURL: "http://localhost"}
	if _, err := service.Do(b.t.Context(), caller, protocol.Call{Operation: sqs.SendMessage, Input: in}); err != nil {
		return err
	}
	return nil
}

func TestSQLSendValidatesLikeSendMessage(t *testing.T) {
	b := newManualNode(t)
	service := compat.New(enginetest.New(t, enginetest.Options{Engine: engine.Options{Clock: b.time}, Store: b.Store}).Engine)
	for name, cases := range map[string][]sendCase{
		"standard": append(sendCasesOfAllKinds(), sendCasesOfContent()...), "content.fifo": sendCasesOfAllKinds(), "ids.fifo": sendCasesOfAllKinds(),
	} {
		settings := func(p *engine.CreateQueueParams) {
			p.Settings.MaxMessageBytes = 1024
			p.Settings.Delay = time.Minute
			p.Settings.ContentDedup = name == "content.fifo"
		}
		q := b.create(name, settings)
		twin := b.create("twin-"+name, settings)
		for i, c := range cases {
			want := c.sendMessage(b, service, twin)
			_, got := b.sql.Exec(t.Context(), "select send($1, $2, $3, $4, $5, $6::text::jsonb, $7)", name, c.body, c.group, c.dedup, c.delay, c.attributes, c.trace)
			if (got == nil) != (want == nil) || got != nil && sqlState(got) != "22023" {
				t.Errorf("%s, case %d: got %v; SendMessage: %v", name, i, got, want)
			}
		}
		b.runIntake()
		received := 0
		for _, wait := range []time.Duration{0, time.Second, time.Minute, time.Hour} {
			b.time.Advance(wait)
			got := b.consume(q)
			received += len(got)
			// Digest is an optional cache, which only SendMessage fills.
			if d := cmp.Diff(b.consume(twin), got, cmpopts.IgnoreFields(engine.Message{}, "ID", "Digest"),
				cmpopts.SortSlices(func(a, b engine.Message) bool { return a.Group < b.Group })); d != "" {
				t.Errorf("%s after %v (-SendMessage +SQL):\n%s", name, wait, d)
			}
		}
		t.Logf("%s: %d cases, %d messages", name, len(cases), received)
		if received == 0 {
			t.Errorf("%s has taken nothing", name)
		}
	}
}

func TestSQLSendObeysTheTags(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	values := strings.Split("|x|0|899|901|0901|901s|20m|2h|1d|4d|14d|15d|1H|1 h|+901|1023|1024|2KiB|2kib|1MiB|16MiB|2GiB|3GiB|4294968320|"+strings.Repeat("9", 256), "|")
	for i, value := range values {
		q := b.create(fmt.Sprint("q", i), func(p *engine.CreateQueueParams) {
			p.Settings.MaxMessageBytes = 1500
			p.Tags = map[string]string{engine.TagMaxDelay: value, engine.TagMaxSize: value, "a": "\x00é", `a,"` + engine.TagMaxSize: "3KiB"}
		})
		size := min(q.MaxSize(), engine.ChunkBytes)
		delay := int64(q.MaxDelay() / time.Second)
		for args, want := range map[[2]int64]string{{size, delay}: "", {size + 1, 0}: "22023", {1, delay + 1}: "22023"} {
			if _, err := b.sql.Exec(t.Context(), "select send($1, repeat('x', $2), delay_seconds => $3)", q.Name.Name, args[0], args[1]); sqlState(err) != want {
				t.Errorf("tags of %q, size and delay %v: got %v, want the code %q", value, args, err, want)
			}
		}
	}
	b.runIntake()
	b.wantRows(len(values), "delivery where place = 1")
}

func TestSQLSendRejectsAQueueThatEncrypts(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	const (
		sse = "SqsManagedSseEnabled"
		kms = "KmsMasterKeyId"
	)
	extras := map[string]map[string]string{
		"default": nil, "managed": {sse: "true"}, "customer": {sse: "false", kms: "alias/own"}, "plain": {sse: "false"}, "plain-again": {sse: "false", kms: ""},
	}
	for name, extra := range extras {
		b.create(name, func(p *engine.CreateQueueParams) { p.Settings.Extra = extra })
		b.sql.do("select send($1, 'no key file yet')", name)
	}
	_, err := b.PutRecord(t.Context(), engine.Record{Kind: "data-key", Key: "1", Value: []byte("wrapped")})
	b.ok(err)
	for name := range extras {
		_, err := b.sql.Exec(t.Context(), "select send($1, 'secret')", name)
		e, refused := errors.AsType[*pgconn.PgError](err)
		if refused == strings.HasPrefix(name, "plain") || refused && (e.Code != "55000" || !strings.Contains(e.Hint, sse)) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestSQLSendFindsTheQueue(t *testing.T) {
	b := newManualNode(t)
	east := b.create("q")
	west := b.create("q", func(p *engine.CreateQueueParams) { p.Name.Region = "eu-west-1" })
	for _, c := range [][2]string{
		{`'q', 'a', region => 'us-east-1'`, ""},
		{`'arn:aws:sqs:eu-west-1:000000000000:q', 'b'`, ""},
		{`'q', 'c', account => '000000000000', region => 'eu-west-1'`, ""},
		{`'q', 'x'`, "42P08"},
		{`'Q', 'x'`, "42704"},
		{`null, 'x'`, "42704"},
		{`'q', 'x', account => '111111111111'`, "42704"},
		{`'arn:aws:sns:eu-west-1:000000000000:q', 'x'`, "42704"},
		{`'arn:aws:sqs:eu-west-1:000000000000:q', 'x', region => 'us-east-1'`, "42704"},
		{`'q', null, region => 'us-east-1'`, "22023"},
		{`'q', 'd' collate "POSIX", region => 'us-east-1', attributes => '{"n": 1}'`, ""},
	} {
		if _, err := b.sql.Exec(t.Context(), "select send("+c[0]+")"); sqlState(err) != c[1] {
			t.Errorf("send(%s): got %v, want the code %q", c[0], err, c[1])
		}
	}
	b.wantArrived(east, "a d")
	b.wantBodies(west, "b c")
}

func TestSQLSendNeedsOnlySendPermission(t *testing.T) {
	b := newManualNode(t)
	q := b.create("q")
	name := pgx.Identifier{b.o.Schema}.Sanitize()
	b.sql.do(fmt.Sprintf("create role %s; grant usage on schema %[1]s to %[1]s", name))
	defer b.sql.do(fmt.Sprintf("drop owned by %s; drop role %[1]s", name))
	app := b.session().do("set role " + name)
	denied := func(sql string) {
		if _, err := app.Exec(t.Context(), sql); sqlState(err) != stateInsufficientPrivilege {
			t.Errorf("%s: got %v, want no right", sql, err)
		}
	}
	denied("select send('q', 'x')")
	b.ok(Migrate(t.Context(), b.o, Roles{Send: b.o.Schema}))
	for _, sql := range []string{"table arrival", "table undelivered", "select send_queue('q', null, null)", "select nextval('arrival_bell')"} {
		denied(sql)
	}
	app.do("create temp table arrival (); create temp table queue (); create temp table arrival_bell (); create domain pg_temp.text as int")
	app.do("set search_path = pg_temp").do("select " + name + ".send('q', 'a')")
	b.wantArrived(q, "a")
}
