package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"queues/integration/internal/harness"
)

const (
	// outageLength is how long the server stays stopped.
	outageLength = time.Minute
	// resumeDeadline bounds the work on the backlog after the outage. A failing message may take longer,
	// because the production guide's queue delivers it five times, 30 seconds apart.
	resumeDeadline     = 90 * time.Second
	deadLetterDeadline = 4 * time.Minute

	// The backlog has the orders from firstOrder to lastOrder, which is more than a worker fetches ahead.
	firstOrder = 100
	lastOrder  = 149
)

// While pauseFile exists, a worker's handler and a producer wait. The file is removed once the server has stopped, so
// every delete of the messages that the worker holds, and every send, begins during the outage.
const (
	pauseFile   = "paused"
	pausePython = `while __import__("os").path.exists("paused"): __import__("time").sleep(0.1)`
	pauseJS     = `while ((await import("node:fs")).existsSync("paused")) await new Promise((resolve) => setTimeout(resolve, 100));`
	pauseJava   = `while (new java.io.File("paused").exists()) java.util.concurrent.locks.LockSupport.parkNanos(100_000_000);`
	pauseGo     = `for _, err := os.Stat("paused"); err == nil; _, err = os.Stat("paused") { time.Sleep(100 * time.Millisecond) }`
)

// Each producer prints "ready", pauses, and then makes ten concurrent sends with the recipe's client.
var (
	pythonProducer = &example{
		section: "Python",
		file:    "producer.py",
		after:   "sender python3 -u producer.py",
		wrapper: `%s
from concurrent.futures import ThreadPoolExecutor
print("ready")
` + pausePython + `
list(ThreadPoolExecutor(10).map(lambda n: sqs.send_message(QueueUrl="jobs", MessageBody=str(n)), range(10)))`,
	}
	jsProducer = &example{
		section: "JavaScript",
		file:    "producer.mjs",
		before:  linkNodeModules,
		after:   "sender node producer.mjs",
		wrapper: `%s
		import { SendMessageCommand } from "@aws-sdk/client-sqs";
		// The SDK rejects the response to this send, because the body is not a string. A retry would store it again.
		setTimeout(() => { if (!failed) throw new Error("the recipe repeats a send that cannot succeed"); }, 10_000).unref();
		let failed = false;
		await sqs.send(new SendMessageCommand({ QueueUrl: "http://127.0.0.1:9324/000000000000/jobs_dlq", MessageBody: 7 })).catch(() => { failed = true; });
		console.log("ready");
		` + pauseJS + `
		await Promise.all([..."0123456789"].map((n) => sqs.send(new SendMessageCommand({ QueueUrl: "http://127.0.0.1:9324/000000000000/jobs", MessageBody: n }))));`,
	}
	goProducer = &example{
		section: "Go",
		file:    "main.go",
		after:   `go build -C "$scripts/go-v2" -o "$PWD/producer" "$PWD/main.go"; SSL_CERT_FILE=ca.crt sender ./producer`,
		wrapper: `package main
		import (
			"context"; "log"; "os"; "sync"; "time"
			"github.com/aws/aws-sdk-go-v2/aws"
			"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
			"github.com/aws/aws-sdk-go-v2/aws/retry"
			"github.com/aws/aws-sdk-go-v2/credentials"
			"github.com/aws/aws-sdk-go-v2/service/sqs"
		)
		func main() {
			cfg := aws.Config{
				Region:       os.Getenv("AWS_REGION"),
				BaseEndpoint: new(os.Getenv("AWS_ENDPOINT_URL_SQS")),
				Credentials:  credentials.NewStaticCredentialsProvider(os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"), ""),
			}
			%s
			log.Print("ready")
			` + pauseGo + `
			var sends sync.WaitGroup
			for _, n := range "0123456789" {
				sends.Go(func() {
					_, err := client.SendMessage(context.Background(), &sqs.SendMessageInput{QueueUrl: new("jobs"), MessageBody: new(string(n))})
					if err != nil { log.Fatal(err) }
				})
			}
			sends.Wait()
		}`,
	}
	javaProducer = &example{
		section: "Java",
		file:    "App.java",
		after:   compileJava + "sender " + runJava,
		wrapper: `
		import java.time.Duration;
		import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
		import software.amazon.awssdk.retries.api.BackoffStrategy;
		import software.amazon.awssdk.services.sqs.SqsClient;
		public class App {
			public static void main(String[] args) {
				%s
				Thread.setDefaultUncaughtExceptionHandler((thread, error) -> { error.printStackTrace(); System.exit(1); });
				System.out.println("ready");
				` + pauseJava + `
				for (var n : "0123456789".split("")) new Thread(() -> sqs.sendMessage(r -> r.queueUrl("jobs").messageBody(n))).start();
			}
		}`,
	}
)

// testOutages runs each client's example or producer through an outage, and adds the outcome to its result. All
// clients wait through their outages together, but only jobs of them compile and start at once.
func (run *runner) testOutages(ctx context.Context, chosen []client, results []result, jobs int, w io.Writer) {
	// All servers start before the first one stops, so that none can take a stopped server's port.
	deployments := map[*result]*deployment{}
	for i, c := range chosen {
		r := &results[i]
		hasOutage := c.example != nil || c.producer != nil
		if !hasOutage || r.Outcome != passed {
			continue
		}

		d, err := run.deploy(ctx, c)
		if err != nil {
			r.record("outage", "", err)
			continue
		}
		deployments[r] = d
	}

	starting := make(chan struct{}, jobs)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for r, d := range deployments {
		wg.Go(func() {
			starting <- struct{}{}
			started := sync.OnceFunc(func() { <-starting })
			defer started()

			begun := time.Now()
			err := errors.Join(d.testOutage(ctx, started), d.nodes.stop())
			r.record("outage", d.output(), err)
			r.Run += time.Since(begun).Seconds()

			mu.Lock()
			defer mu.Unlock()
			say(w, progress(*r))
		})
	}
	wg.Wait()
}

// productionHost is the server's name in the guides.
const productionHost = "queues.eu-west-1.example.com"

// deploy runs the production guide's commands in a new directory, and starts the server with the settings that they
// write. That server has the name localhost, and needs neither root nor systemd.
func (run *runner) deploy(ctx context.Context, c client) (*deployment, error) {
	work, err := os.MkdirTemp(run.work, c.name+"-")
	if err != nil {
		return nil, err
	}

	guide, err := run.guide("operate/production.md")
	if err != nil {
		return nil, err
	}
	guide, _, _ = strings.Cut(guide, "\n## Open the ports\n")
	commands, _ := blocks(guide)
	commands = strings.NewReplacer(
		productionHost, "localhost",
		"/etc/queues", filepath.Join(work, "etc"),
		"/var/backups/queues", filepath.Join(work, "backups"),
		"-o queues ", "",
		"chown -R queues", "true",
	).Replace(commands)

	setUp := newCommand(ctx, "bash", "-ec", `queues() { "$0" "$@"; }; `+commands, run.server)
	setUp.Dir = work
	setUp.Env = clientEnv()
	if out, err := setUp.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("the production guide's commands: %w: %s", err, out)
	}

	settings, err := os.ReadFile(filepath.Join(work, "etc/queues.env"))
	if err != nil {
		return nil, err
	}
	token, err := os.ReadFile(filepath.Join(work, "ops.token"))
	if err != nil {
		return nil, err
	}

	s := &harness.Process{
		Args: []string{run.server, "serve", "--log-format=json", "--listen=127.0.0.1:0", "--admin=127.0.0.1:0", "--data=" + filepath.Join(work, "data")},
		Env:  strings.Split(strings.TrimSpace(string(settings)), "\n"),
	}
	if err := s.Serve(); err != nil {
		return nil, err
	}

	withTLS := strings.NewReplacer("http://127.0.0.1", "https://localhost")
	return &deployment{
		run:    run,
		client: c,
		work:   work,
		nodes:  &nodes{url: withTLS.Replace(s.URL()), servers: []*harness.Process{s}},
		operator: []string{
			"QUEUES_SERVER=" + withTLS.Replace(s.AdminURL()),
			"QUEUES_TOKEN=" + strings.TrimSpace(string(token)),
			"QUEUES_REGION=eu-west-1",
			"SSL_CERT_FILE=" + filepath.Join(work, "ca.crt"),
		},
	}, nil
}

// testOutage starts the worker or producer, stops the server once the client is busy, and checks that the client
// finishes its work after the outage. It calls started when the outage begins.
func (d *deployment) testOutage(ctx context.Context, started func()) error {
	paused := filepath.Join(d.work, pauseFile)
	if err := os.WriteFile(paused, nil, 0o600); err != nil {
		return err
	}

	code, commands, err := d.productionExample()
	if err != nil {
		return err
	}
	awaitBusy, awaitFinished := d.awaitFullWorker, d.awaitFinishedBacklog
	e := d.client.example
	if d.client.producer != nil {
		awaitBusy, awaitFinished = d.awaitReadyProducer, d.awaitSavedSends
		e = d.client.producer
	}

	stop, err := d.start(ctx, e, code, commands)
	if err != nil {
		return err
	}
	defer stop()
	if err := awaitBusy(ctx); err != nil {
		return err
	}

	if err := d.nodes.stopServers(); err != nil {
		return err
	}
	if err := os.Remove(paused); err != nil {
		return err
	}
	started()

	select {
	case <-time.After(outageLength):
	case <-ctx.Done():
		return ctx.Err()
	}

	if err := d.nodes.startAgain(); err != nil {
		return err
	}
	return awaitFinished(ctx)
}

// orderCheck matches the line at which each example's handler begins, and captures its indentation.
var orderCheck = regexp.MustCompile(`(?m)^([ \t]*)if .*(== |equals\()"?0\b`)

// productionExample returns the code and the shell commands of the worker or producer, as a reader of the guides
// would run them in production. A worker also gets a backlog, and a pause in its handler.
func (d *deployment) productionExample() (code, commands string, err error) {
	setUp, _, err := d.run.section(frameworksGuide, "Run a worker in production")
	if err != nil {
		return "", "", err
	}
	setUp = `unset AWS_ENDPOINT_URL AWS_REGION AWS_DEFAULT_REGION
	sender() ( eval "$(grep ^export shop.secret)"; "$@" )
	` + setUp

	if d.client.maven != "" {
		trust, _, err := d.run.section("develop/sqs.md", "Java")
		if err != nil {
			return "", "", err
		}
		setUp += `JAVA_HOME=$(java -XshowSettings:properties -version 2>&1 | sed -n 's/ *java.home = //p')` + "\n" + trust
	}

	if d.client.producer != nil {
		_, code, err = d.run.section("operate/retries.md", d.client.producer.section)
		return code, setUp, err
	}

	e := d.client.example
	commands, code, err = d.run.section(frameworksGuide, e.section)
	if err != nil {
		return "", "", err
	}
	if e.production != "" {
		settings, _, err := d.run.section(frameworksGuide, e.production)
		if err != nil {
			return "", "", err
		}
		setUp, commands = setUp+settings, ""
	}

	if e.pause != "" && !orderCheck.MatchString(code) {
		return "", "", errors.New("the example has no check for order 0, before which the handler could pause")
	}
	code = orderCheck.ReplaceAllString(code, "${1}"+e.pause+"\n${0}")

	// A worker that retries by sending gets the failing order first, so that it must send during the outage. Other
	// workers get that order last, because a failure needs no request, and would leave Celery a working prefetch slot.
	orders := fmt.Sprintf("seq %d %d; echo 0", firstOrder, lastOrder)
	if e.retriesBySending {
		orders = fmt.Sprintf("echo 0; seq %d %d", firstOrder, lastOrder)
	}
	return code, setUp + "{ " + orders + "; } | " + e.send + "\n" + commands, nil
}

// awaitFullWorker waits until the paused worker has fetched as many messages as it will.
func (d *deployment) awaitFullWorker(ctx context.Context) error {
	var held, unchanged int
	return d.await(ctx, "received a message", resumeDeadline, func() bool {
		jobs, ok := d.depth(ctx, "jobs")
		if !ok || jobs.InFlight != held {
			held, unchanged = jobs.InFlight, 0
			return false
		}
		unchanged++
		return held > 0 && unchanged >= 3
	})
}

// awaitFinishedBacklog waits until every good order is charged, and only the failing orders are dead letters. One
// failing order is in the backlog, and the guide's commands send another.
func (d *deployment) awaitFinishedBacklog(ctx context.Context) error {
	err := d.await(ctx, "finished the backlog", resumeDeadline, func() bool {
		printed := d.output()
		for order := firstOrder; order <= lastOrder; order++ {
			if !strings.Contains(printed, fmt.Sprint("charged ", order)) {
				return false
			}
		}
		return strings.Contains(printed, "charged 7")
	})
	if err != nil {
		return err
	}

	return d.await(ctx, "emptied the queue and dead-lettered both failing orders", deadLetterDeadline, func() bool {
		return d.holds(ctx, "jobs", 0) && d.holds(ctx, "jobs_dlq", 2)
	})
}

func (d *deployment) awaitReadyProducer(ctx context.Context) error {
	return d.await(ctx, "created its client", runDeadline, func() bool { return strings.Contains(d.output(), "ready") })
}

// awaitSavedSends waits until the producer exits, and checks that all of its sends succeeded.
func (d *deployment) awaitSavedSends(ctx context.Context) error {
	select {
	case <-d.exited:
	case <-time.After(resumeDeadline):
		return fmt.Errorf("the producer has not finished %v after the outage", resumeDeadline)
	}

	if d.exit != nil {
		return fmt.Errorf("the producer failed: %w", d.exit)
	}
	if !d.holds(ctx, "jobs", 10) {
		return errors.New("the queue does not have exactly the producer's ten messages")
	}
	return nil
}
