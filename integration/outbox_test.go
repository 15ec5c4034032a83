//go:build postgres

package integration

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/jackc/pgx/v5"

	"queues/engine/store/postgres/pgtest"
)

// TestOutboxGuide runs all SQL of the guide, and receives what it sends.
func TestOutboxGuide(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../cmd/queues/docs/develop/outbox.md")
	if err != nil {
		t.Fatal(err)
	}
	url := pgtest.URL(t)
	schema := pgtest.Schema(t)
	e := startBinary(t, "serve", "--listen=127.0.0.1:0", "--admin=off", "--store", url, "--store-schema", schema).
		testServer().client(t, wires[0], "000000000000", "us-east-1")
	shipping := e.createNamed(t, "shipping", nil)
	payments := e.createNamed(t, "payments.fifo", attrs{"FifoQueue": "true"})
	app, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer app.Close(t.Context())
	script := `set search_path = pg_temp; set client_encoding = utf8;
		insert into queues.undelivered (reason, at, number, queue, id, size, account, region, name, sender, body)
		values ('', now(), 1, 1, gen_random_uuid(), 4, '000000000000', 'us-east-1', 'shipping', '', 'late');`
	for _, block := range regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllSubmatch(guide, -1) {
		script += string(block[1])
	}
	results, err := app.PgConn().Exec(t.Context(), strings.ReplaceAll(script, "queues.", pgx.Identifier{schema}.Sanitize()+".")).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	var ids []string
	for _, r := range results {
		if len(r.Rows) == 1 && r.FieldDescriptions[0].Name == "send" {
			ids = append(ids, string(r.Rows[0][0]))
		}
	}
	if len(ids) != 3 {
		t.Fatalf("the guide has sent %v, want three messages", ids)
	}
	for i, want := range []struct {
		url, body  string
		attributes map[string]messageAttribute
	}{
		{shipping, `{"order": 2}`, nil},
		{payments, "19.90 € received", map[string]messageAttribute{
			"shop": text("String", "Zürich"), "amount": text("Number", "19.90"), "seal": blob("Binary", 0, 255),
		}},
		{shipping, "late", nil},
	} {
		m := e.receiveOne(t, want.url, waitFor(20), upTo(1), func(in *sqs.ReceiveMessageInput) { in.MessageAttributeNames = []string{"All"} })
		if *m.MessageId != ids[i] || *m.Body != want.body || *m.MD5OfBody != bodyDigest(want.body) {
			t.Errorf("got %s %q with the digest %s, want %s %q", *m.MessageId, *m.Body, *m.MD5OfBody, ids[i], want.body)
		}
		sum := attributeDigest(want.attributes)
		if want.attributes != nil && (attributeDigest(m.MessageAttributes) != sum || *m.MD5OfMessageAttributes != sum) {
			t.Errorf("got the attributes %v, want %v with the digest %s", m.MessageAttributes, want.attributes, sum)
		}
		e.delete(t, want.url, m)
	}
}
