//go:build postgres

package server

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"queues/engine/store/encryption"
	"queues/engine/store/postgres/pgtest"
)

// sendMarked sends a small and a large message that have the mark in every part. It returns
// what must not be found if the queue encrypts.
func sendMarked(t *testing.T, r *running, queue, mark string) (texts []string) {
	t.Helper()
	for _, body := range []string{mark + "body", strings.Repeat(mark+"piece", 150_000)} {
		r.WantSQS(t, "SendMessage", fmt.Sprintf(`{"QueueUrl":%q,"MessageBody":%q,"MessageGroupId":"g",
			"MessageAttributes":{"%[3]sname":{"DataType":"String","StringValue":"%[3]svalue"}}}`, queue, body, mark), http.StatusOK, "MessageId")
	}
	digest := sha256.Sum256([]byte(mark + "body")) // the deduplication id
	return []string{mark + "body", mark + "piece", mark + "name", mark + "value", hex.EncodeToString(digest[:])}
}

// withoutPageHeaders joins the pages of a WAL file, since a text may begin on one and end on
// the next. The header is PostgreSQL's XLogPageHeaderData.
func withoutPageHeaders(wal []byte) []byte {
	const pageBytes = 8192
	const headerBytes = 24
	joined := make([]byte, 0, len(wal))
	for page := range slices.Chunk(wal, pageBytes) {
		joined = append(joined, page[min(headerBytes, len(page)):]...)
	}
	return joined
}

func TestPostgresKeepsNoPlainText(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	server, err := pgtest.NewServer(ctx, pgtest.ServerOptions{Settings: []string{"fsync = off", "wal_keep_size = 1GB"}})
	ok(err)
	t.Cleanup(func() { server.Close() })
	node := nodeOf(Database{server.URL(), "queues"})
	keyless := run(t, node) // only such a node writes plain pieces
	node.EncryptionKeys = filepath.Join(t.TempDir(), "keys.yaml")
	ok(encryption.AddKey(node.EncryptionKeys, encryption.NewKey{}))
	a := run(t, node)
	b := run(t, node)

	const create = `{"QueueName":%q,"tags":{"queues:max-size":"4MiB"},"Attributes":{"FifoQueue":"true","ContentBasedDeduplication":"true"%s}}`
	a.WantSQS(t, "CreateQueue", fmt.Sprintf(create, "secret.fifo", ""), http.StatusOK, "secret")
	a.WantSQS(t, "CreateQueue", fmt.Sprintf(create, "open.fifo", `,"SqsManagedSseEnabled":"false"`), http.StatusOK, "open")
	// The open queue proves that the search finds what is there.
	hidden := sendMarked(t, a, "secret.fifo", "hidden-")
	shown := sendMarked(t, keyless, "open.fifo", "shown-")
	b.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"secret.fifo","MaxNumberOfMessages":2}`, http.StatusOK, "hidden-piecehidden-piece")

	c, err := pgx.Connect(ctx, server.URL())
	ok(err)
	defer c.Close(ctx)

	// The text of a row has bytea in hex, and nothing compressed.
	var tables bytes.Buffer
	rows, _ := c.Query(ctx, `select tablename from pg_tables where schemaname = 'queues'`)
	names, err := pgx.CollectRows(rows, pgx.RowTo[string])
	ok(err)
	for _, name := range names {
		_, err := c.PgConn().CopyTo(ctx, &tables, "copy queues."+name+" to stdout")
		ok(err)
	}

	for _, r := range []*running{a, b, keyless} {
		ok(r.End(t))
	}
	ok(server.Stop())

	found := map[[2]string]bool{}
	search := func(place string, data []byte) {
		for _, text := range slices.Concat(hidden, shown) {
			if bytes.Contains(data, []byte(text)) || place == "tables" && bytes.Contains(data, hex.AppendEncode(nil, []byte(text))) {
				found[[2]string{place, text}] = true
			}
		}
	}
	search("tables", tables.Bytes())
	search("logs", []byte(server.Log()+a.Output.String()+b.Output.String()))
	root := os.DirFS(server.Dir())
	ok(fs.WalkDir(root, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		data, err := fs.ReadFile(root, path)
		folder, _, _ := strings.Cut(path, "/")
		search(folder, data)
		if folder == "pg_wal" {
			search(folder, withoutPageHeaders(data))
		}
		return err
	}))

	for _, text := range shown {
		for _, place := range []string{"tables", "base", "pg_wal"} {
			if !found[[2]string{place, text}] {
				t.Errorf("%s lacks %q, want the search to find the unencrypted queue's text", place, text)
			}
		}
	}
	for f := range found {
		if slices.Contains(hidden, f[1]) {
			t.Errorf("%s contains %q, want no plaintext", f[0], f[1])
		}
	}
}
