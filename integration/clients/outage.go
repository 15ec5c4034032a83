package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

const (
	// outageLength is how long the server stays stopped.
	outageLength = time.Minute
	// restartLength is an outage that ends well within the visibility timeout of the production guide's queue.
	restartLength = 8 * time.Second
	// resumeDeadline bounds a wait that needs no start of a process.
	resumeDeadline = 90 * time.Second
	// deadLetterDeadline bounds a failing message's deliveries. The production guide's queue makes five, 30 seconds apart.
	deadLetterDeadline = 4 * time.Minute
	// startDeadline bounds a wait in which a worker may start or restart, while all other workers do too.
	startDeadline = 4 * time.Minute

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

// deniedTopic is a topic that the producers' token may not use. A publish that is denied has outlasted the outage.
const deniedTopic = "arn:aws:sns:eu-west-1:000000000000:news"

// Each producer prints "ready", pauses, and then makes ten concurrent sends and a publish with the recipe's clients.
var (
	pythonProducer = &example{
		section: "Python",
		file:    "producer.py",
		after:   "sender python3 -u producer.py",
		wrapper: `%s
from concurrent.futures import ThreadPoolExecutor
print("ready")
` + pausePython + `
pool = ThreadPoolExecutor(11)
publish = pool.submit(sns.publish, TopicArn="` + deniedTopic + `", Message="a")
list(pool.map(lambda n: sqs.send_message(QueueUrl="jobs", MessageBody=str(n)), range(10)))
assert isinstance(publish.exception(), sns.exceptions.AuthorizationErrorException), publish.exception()`,
	}
	jsProducer = &example{
		section: "JavaScript",
		file:    "producer.mjs",
		before:  linkNodeModules,
		after:   "sender node producer.mjs",
		wrapper: `%s
		import { PublishCommand } from "@aws-sdk/client-sns";
		import { SendMessageCommand } from "@aws-sdk/client-sqs";
		// The SDK rejects the response to this send, because the body is not a string. A retry would store it again.
		setTimeout(() => { if (!failed) throw new Error("the recipe repeats a send that cannot succeed"); }, 10_000).unref();
		let failed = false;
		await sqs.send(new SendMessageCommand({ QueueUrl: "http://127.0.0.1:9324/000000000000/jobs_dlq", MessageBody: 7 })).catch(() => { failed = true; });
		console.log("ready");
		` + pauseJS + `
		sns.send(new PublishCommand({ TopicArn: "` + deniedTopic + `", Message: "a" })).catch((error) => { if (error.name !== "AuthorizationErrorException") throw error; });
		await Promise.all([..."0123456789"].map((n) => sqs.send(new SendMessageCommand({ QueueUrl: "http://127.0.0.1:9324/000000000000/jobs", MessageBody: n }))));`,
	}
	goProducer = &example{
		section: "Go",
		file:    "main.go",
		after:   `go build -C "$scripts/go-v2" -o "$PWD/producer" "$PWD/main.go"; SSL_CERT_FILE=ca.crt sender ./producer`,
		wrapper: `package main
		import (
			"context"; "log"; "os"; "strings"; "sync"; "time"
			"github.com/aws/aws-sdk-go-v2/aws"
			"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
			"github.com/aws/aws-sdk-go-v2/aws/retry"
			"github.com/aws/aws-sdk-go-v2/credentials"
			"github.com/aws/aws-sdk-go-v2/service/sns"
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
					_, err := sqsClient.SendMessage(context.Background(), &sqs.SendMessageInput{QueueUrl: new("jobs"), MessageBody: new(string(n))})
					if err != nil { log.Fatal(err) }
				})
			}
			_, err := snsClient.Publish(context.Background(), &sns.PublishInput{TopicArn: new("` + deniedTopic + `"), Message: new("a")})
			if err == nil || !strings.Contains(err.Error(), "AuthorizationError") { log.Fatal(err) }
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
		import software.amazon.awssdk.services.sns.SnsClient;
		import software.amazon.awssdk.services.sns.model.AuthorizationErrorException;
		import software.amazon.awssdk.services.sqs.SqsClient;
		public class App {
			public static void main(String[] args) {
				%s
				Thread.setDefaultUncaughtExceptionHandler((thread, error) -> { error.printStackTrace(); System.exit(1); });
				System.out.println("ready");
				` + pauseJava + `
				for (var n : "0123456789".split("")) new Thread(() -> sqs.sendMessage(r -> r.queueUrl("jobs").messageBody(n))).start();
				try { sns.publish(r -> r.topicArn("` + deniedTopic + `").message("a")); } catch (AuthorizationErrorException denied) {}
			}
		}`,
	}
)

// testOutage starts the worker or producer, stops the server once the client is busy, and checks that the client
// finishes its work after the outage. It calls started when the outage begins.
func (d *deployment) testOutage(ctx context.Context, length time.Duration, started func()) error {
	paused := filepath.Join(d.work, pauseFile)
	if err := os.WriteFile(paused, nil, 0o600); err != nil {
		return err
	}

	e, prepare, awaitBusy, awaitFinished := d.client.example, d.workerWithBacklog, d.awaitFullWorker, d.awaitFinishedBacklog
	if d.client.producer != nil {
		e, prepare, awaitBusy, awaitFinished = d.client.producer, d.productionProducer, d.awaitReadyProducer, d.awaitSavedSends
	}

	code, commands, err := prepare()
	if err != nil {
		return err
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

	if err := sleep(ctx, length); err != nil {
		return err
	}

	if err := d.nodes.startAgain(); err != nil {
		return err
	}
	return awaitFinished(ctx)
}

// testRestart checks that a worker repeats none of the orders that it finishes while the server restarts.
func (d *deployment) testRestart(ctx context.Context, started func()) error {
	if err := d.testOutage(ctx, restartLength, started); err != nil {
		return err
	}

	printed := d.output()
	for order := firstOrder; order <= lastOrder; order++ {
		if times := strings.Count(printed, fmt.Sprint("charged ", order)); times != 1 {
			return fmt.Errorf("order %d was charged %d times, want once", order, times)
		}
	}
	return nil
}

// orderCheck matches the line at which each example's handler begins, and captures its indentation.
var orderCheck = regexp.MustCompile(`(?m)^([ \t]*)if .*(== |equals\()"?0\b`)

// productionSetUp returns the shell commands with which a reader of the guides connects a client in production.
func (d *deployment) productionSetUp() (string, error) {
	setUp, _, err := d.run.section(frameworksGuide, "Run a worker in production")
	if err != nil {
		return "", err
	}
	setUp = `unset AWS_ENDPOINT_URL AWS_REGION AWS_DEFAULT_REGION
	sender() ( eval "$(grep ^export shop.secret)"; "$@" )
	` + setUp

	if d.client.maven != "" {
		trust, _, err := d.run.section("develop/sqs.md", "Java")
		if err != nil {
			return "", err
		}
		setUp += `JAVA_HOME=$(java -XshowSettings:properties -version 2>&1 | sed -n 's/ *java.home = //p')` + "\n" + trust
	}
	return setUp, nil
}

// productionProducer returns the code of the producer's recipe, and the shell commands that give it the endpoint token.
func (d *deployment) productionProducer() (code, commands string, err error) {
	setUp, err := d.productionSetUp()
	if err != nil {
		return "", "", err
	}

	tokenForSNS := "/t/"
	if d.client.maven != "" {
		tokenForSNS = "/?EndpointToken=" // Java's SNS client drops the endpoint's path
	}
	useSNS := `export AWS_ENDPOINT_URL_SNS="$AWS_ENDPOINT_URL_SQS` + tokenForSNS + `$(<endpoint.token)"; `

	_, code, err = d.run.section("operate/retries.md", d.client.producer.section)
	return code, setUp + "sender() ( " + useSNS + useToken + `; "$@" )`, err
}

// productionWorker returns the worker's code, with a pause in its handler, and its shell commands in production. The
// commands run extra after their setup.
func (d *deployment) productionWorker(extra string) (code, commands string, err error) {
	setUp, err := d.productionSetUp()
	if err != nil {
		return "", "", err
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
	return code, setUp + extra + "\n" + commands, nil
}

// workerWithBacklog returns the worker's code, and shell commands that send a backlog and supervise the worker.
func (d *deployment) workerWithBacklog() (code, commands string, err error) {
	e := d.client.example

	// A worker that retries by sending gets the failing order first, so that it must send during the outage. Other
	// workers get that order last, because a failure needs no request, and would leave Celery a working prefetch slot.
	orders := fmt.Sprintf("seq %d %d; echo 0", firstOrder, lastOrder)
	if e.retriesBySending {
		orders = fmt.Sprintf("echo 0; seq %d %d", firstOrder, lastOrder)
	}

	supervisor := fmt.Sprintf(`supervised() { until "$@"; do sleep %.0f; done; }`, restartDelay.Seconds())
	return d.productionWorker(supervisor + "\n{ " + orders + "; } | " + e.send)
}

// awaitFullWorker waits until the paused worker has fetched as many messages as it will.
func (d *deployment) awaitFullWorker(ctx context.Context) error {
	var held, unchanged int
	return d.await(ctx, "received a message", startDeadline, func() bool {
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
	err := d.await(ctx, "finished the backlog", startDeadline, func() bool {
		return d.charged(firstOrder, lastOrder) && d.charged(7, 7)
	})
	if err != nil {
		return err
	}

	return d.await(ctx, "emptied the queue and dead-lettered both failing orders", deadLetterDeadline, func() bool {
		return d.holds(ctx, "jobs", 0) && d.holds(ctx, "jobs_dlq", 2)
	})
}

// charged reports whether the worker has charged every order from first to last.
func (d *deployment) charged(first, last int) bool {
	printed := d.output()
	for order := first; order <= last; order++ {
		if !strings.Contains(printed, fmt.Sprint("charged ", order)) {
			return false
		}
	}
	return true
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
