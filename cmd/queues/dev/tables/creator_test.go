package tables

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/compat/queuefile"
	"queues/engine"
	"queues/gateway/awsapi"
	"queues/gateway/gatewaytest"
)

const (
	idKey   = `"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}],"KeySchema":[{"AttributeName":"id","KeyType":"HASH"}]`
	noTable = `400 {"__type":"com.amazonaws.dynamodb.v20120810#ResourceNotFoundException"}`
	active  = `200 {"Table":{"TableStatus":"ACTIVE",` + idKey + `}}`
	// hangUp closes the connection, as a container's published port does while its emulator starts.
	hangUp = "hang up"
)

// shop returns a file with a table and a bucket.
func shop() *queuefile.File {
	home := engine.Namespace{Account: "111122223333", Region: "eu-west-1"}
	schema := queuefile.TableSchema{
		AttributeDefinitions: []queuefile.TableAttribute{{AttributeName: "id", AttributeType: "S"}},
		KeySchema:            []queuefile.TableKey{{AttributeName: "id", KeyType: "HASH"}},
	}
	return &queuefile.File{
		Tables:  []queuefile.Table{{Namespace: home, Name: "orders", Schema: schema}},
		Buckets: []queuefile.Bucket{{Namespace: home, Name: "files"}},
	}
}

// emulator gives prepared responses, each a status and a body, and then hangs up.
type emulator struct {
	*Creator
	output gatewaytest.Log

	mu        sync.Mutex
	responses []string
	// calls has the action of each call to DynamoDB, and the method of each call to S3.
	calls []string
	// requests has their paths, Authorization headers and bodies.
	requests []string
}

// newEmulator returns a creator and its emulator. prefix precedes the emulator's URL in --forward.
func newEmulator(t *testing.T, prefix string, responses ...string) *emulator {
	e := &emulator{responses: responses}
	server := httptest.NewUnstartedServer(e)
	server.Config.SetKeepAlivesEnabled(false) // the transport would repeat a request on a reused connection
	server.Start()
	t.Cleanup(server.Close)

	targets, err := awsapi.ParseTargets([]string{prefix + server.URL})
	if err != nil {
		t.Fatal(err)
	}
	log := slog.New(slog.NewTextHandler(&e.output, nil))
	e.Creator = NewCreator(awsapi.NewForwarder(targets, nil, log), log)
	e.waitUntil = time.Time{}
	return e
}

func (e *emulator) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e.mu.Lock()
	defer e.mu.Unlock()

	call, isDynamoDB := strings.CutPrefix(r.Header.Get("X-Amz-Target"), "DynamoDB_20120810.")
	if !isDynamoDB {
		call = r.Method
	}
	body, _ := io.ReadAll(r.Body)
	e.calls = append(e.calls, call)
	e.requests = append(e.requests, fmt.Sprint(r.URL, " ", r.Header.Get("Authorization"), " ", string(body)))

	response := hangUp
	if len(e.responses) > 0 {
		response, e.responses = e.responses[0], e.responses[1:]
	}
	if response == hangUp {
		panic(http.ErrAbortHandler)
	}

	var status int
	fmt.Sscan(response, &status)
	w.WriteHeader(status)
	io.WriteString(w, response[len("200"):])
}

func (e *emulator) wantCalls(t *testing.T, want string) {
	t.Helper()
	e.mu.Lock()
	defer e.mu.Unlock()
	if diff := cmp.Diff(strings.Fields(want), e.calls); diff != "" {
		t.Errorf("calls to the emulator (-want +got):\n%s", diff)
	}
}

// wantLog checks that the log has exactly one line for each text.
func (e *emulator) wantLog(t *testing.T, want ...string) {
	t.Helper()
	got := strings.FieldsFunc(e.output.String(), func(r rune) bool { return r == '\n' })
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("the log has the lines %q, want lines with %q", got, want)
	}
}

func TestCreate(t *testing.T) {
	for _, tc := range []struct {
		name      string
		responses []string
		wantCalls string
		wantLog   []string
	}{
		{
			name:      "CreatesWhatIsMissingAndWaitsForTheTable",
			responses: []string{noTable, "200 {}", `200 {"Table":{"TableStatus":"CREATING"}}`, active, "404", "200"},
			wantCalls: "DescribeTable CreateTable DescribeTable DescribeTable HEAD PUT",
			wantLog:   []string{`"created in the emulator" resources="table orders, bucket files"`},
		},
		{
			name:      "OnlyReadsWhatExists",
			responses: []string{active, active, "200"},
			wantCalls: "DescribeTable DescribeTable HEAD",
		},
		{
			name:      "AcceptsThatAnotherClientWasFaster",
			responses: []string{noTable, `400 {"__type":"ResourceInUseException"}`, active, "404", "409 <Error><Code>BucketAlreadyOwnedByYou</Code></Error>"},
			wantCalls: "DescribeTable CreateTable DescribeTable HEAD PUT",
		},
		{
			name: "ReportsEachRefusal",
			responses: []string{
				noTable, `400 {"__type":"a#ValidationException","message":"bad key"}`,
				"404", "400 <Error><Code>InvalidBucketName</Code><Message>bad name</Message></Error>",
			},
			wantCalls: "DescribeTable CreateTable HEAD PUT",
			wantLog:   []string{"ValidationException: bad key", "InvalidBucketName: bad name"},
		},
		{
			name:      "CreatesNothingUnlessItIsKnownToBeMissing",
			responses: []string{"200 <html>", "403"},
			wantCalls: "DescribeTable HEAD",
			wantLog:   []string{"the response is not from DynamoDB", "HTTP status 403"},
		},
		{
			name:      "TriesAnUnavailableEmulatorOnce",
			wantCalls: "DescribeTable",
			wantLog:   []string{"cannot create the table orders, bucket files in the emulator at http://127.0.0.1:"},
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			e := newEmulator(t, "", tc.responses...)
			e.Create(t.Context(), shop())

			e.wantCalls(t, tc.wantCalls)
			e.wantLog(t, tc.wantLog...)
		})
	}
}

func TestRequestsHaveTheAccountAndRegionOfTheFunctions(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "AKIAOFTHEDEVELOPER")
	e := newEmulator(t, "", noTable, "200 {}", active, "404", "200")
	e.Create(t.Context(), shop())

	e.mu.Lock()
	defer e.mu.Unlock()
	all := strings.Join(e.requests, "\n")
	for _, want := range []string{
		"/eu-west-1/dynamodb/aws4_request",
		`{` + idKey + `,"TableName":"orders","BillingMode":"PAY_PER_REQUEST"}`,
		"/files AWS4-HMAC-SHA256",
		"/eu-west-1/s3/aws4_request",
		"<LocationConstraint>eu-west-1</LocationConstraint>",
	} {
		if !strings.Contains(all, want) {
			t.Errorf("the emulator received\n%s\nwant %s", all, want)
		}
	}
	if n := strings.Count(all, "Credential=111122223333/"); n != len(e.requests) {
		t.Errorf("%d of %d requests have the account as their access key, want all", n, len(e.requests))
	}
}

func TestDifferingTableIsReportedAndKept(t *testing.T) {
	file := shop()
	schema := &file.Tables[0].Schema
	schema.AttributeDefinitions[0].AttributeType = "N"
	schema.GlobalSecondaryIndexes = []queuefile.TableIndex{{IndexName: "byID", KeySchema: schema.KeySchema}}

	e := newEmulator(t, "", active, active, "200")
	e.Create(t.Context(), file)

	e.wantCalls(t, "DescribeTable DescribeTable HEAD")
	e.wantLog(t, "left unchanged, although it differs from the project in its primary key and the index byID")
}

func TestWaitsForAnEmulatorThatIsStarting(t *testing.T) {
	e := newEmulator(t, "", hangUp, "503", active, active, "404", "200")
	e.waitUntil = time.Now().Add(time.Hour)
	e.Create(t.Context(), shop())

	e.wantLog(t, "waiting for the emulator", `resources="bucket files"`)
}

func TestRetryCreatesWhatALateEmulatorLacks(t *testing.T) {
	e := newEmulator(t, "", active, active, hangUp, hangUp, "404", "200")
	e.Create(t.Context(), shop())

	for range 2 {
		if e.RetryTimer() == nil {
			t.Fatal("RetryTimer() = nil while the bucket is missing, want a timer")
		}
		e.Retry(t.Context())
	}

	if e.RetryTimer() != nil {
		t.Error("RetryTimer() returned a timer although nothing is missing, want nil")
	}
	e.wantCalls(t, "DescribeTable DescribeTable HEAD HEAD HEAD PUT")
	e.wantLog(t, "cannot create the bucket files", `resources="bucket files"`)
}

func TestStopEndsTheWaitWithoutAWarning(t *testing.T) {
	e := newEmulator(t, "")
	e.waitUntil = time.Now().Add(time.Hour)
	ctx, stop := context.WithCancel(t.Context())
	var creating sync.WaitGroup
	creating.Go(func() { e.Create(ctx, shop()) })

	e.output.Wait(t, "waiting for the emulator")
	stop()
	creating.Wait()

	e.wantLog(t, "waiting for the emulator")
}

func TestServiceWithoutAnEmulatorIsNamedOnce(t *testing.T) {
	e := newEmulator(t, "s3=", "200", "200")
	e.Create(t.Context(), shop())
	e.Create(t.Context(), shop())

	e.wantCalls(t, "HEAD HEAD")
	e.wantLog(t, "to create the project's table orders, start an emulator and pass --forward")
}
