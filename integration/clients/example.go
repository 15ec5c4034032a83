package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// frameworksGuide is the page with the examples, relative to the scripts.
const frameworksGuide = "../../cmd/queues/docs/develop/frameworks.md"

// example says how to run a section of the frameworks guide. The section's shell commands run as they are written.
type example struct {
	// section is the heading.
	section string
	// file is where the section's code is saved. wrapper, if set, surrounds the code, which replaces %s.
	file    string
	wrapper string
	// before and after are the shell commands around the section's commands, for what the guide leaves to the
	// reader. They can use $home and $scripts.
	before string
	after  string
}

const (
	linkNodeModules = `ln -s "$home/node_modules" .`
	runJavaExample  = `javac -parameters -proc:none -cp "$home/lib/*" App.java; java -XX:TieredStopAtLevel=1 -cp ".:$home/lib/*" App`
)

var (
	celeryExample = &example{
		section: "Celery",
		file:    "tasks.py",
		before:  `python() { ` + debianPython + ` "$@"; }; celery() { python -m celery "$@"; }`,
	}
	dramatiqExample = &example{
		section: "Dramatiq",
		file:    "actors.py",
		before:  `python() { python3 "$@"; }; dramatiq() { python -m dramatiq "$@"; }`,
	}
	sqsConsumerExample = &example{section: "sqs-consumer", file: "worker.mjs", before: linkNodeModules}
	nestExample        = &example{
		section: "NestJS",
		file:    "app.ts",
		before:  linkNodeModules,
		wrapper: "%s\nrequire('@nestjs/core').NestFactory.createApplicationContext(JobsModule);",
		after:   "node_modules/.bin/tsc --noCheck --experimentalDecorators --target es2022 --module commonjs app.ts; node app.js",
	}
	symfonyExample = &example{
		section: "Symfony Messenger",
		before:  "set -a",
		after:   `php -d "include_path=$home/root/usr/share/php" "$scripts/php/symfony_worker.php"`,
	}
	goCDKExample  = &example{section: "Go CDK", file: "main.go", after: `go run -C "$scripts/gocloud" "$PWD/main.go"`}
	springExample = &example{
		section: "Spring Cloud AWS",
		file:    "App.java",
		after:   runJavaExample,
		wrapper: `%s
		@org.springframework.boot.autoconfigure.EnableAutoConfiguration
		@org.springframework.context.annotation.Import(Billing.class)
		public class App {
			public static void main(String[] args) { org.springframework.boot.SpringApplication.run(App.class); }
		}`,
	}
	jmsExample = &example{
		section: "JMS",
		file:    "App.java",
		after:   runJavaExample,
		wrapper: `
		import com.amazon.sqs.javamessaging.*;
		import jakarta.jms.*;
		import software.amazon.awssdk.services.sqs.SqsClient;
		public class App {
			public static void main(String[] args) throws Exception { %s }
		}`,
	}
)

// codeBlock matches a fenced block. Its groups are the language and the content.
var codeBlock = regexp.MustCompile("(?ms)^```(\\w+)\n(.*?)^```")

// save writes the example's code and the shell script example.sh into dir. The script begins with the commands of
// the guide's introduction.
func (e *example) save(guide, dir string) error {
	introduction, _, _ := strings.Cut(guide, "\n## ")
	_, section, ok := strings.Cut(guide, "\n## "+e.section+"\n")
	if !ok {
		return fmt.Errorf("the guide has no section %s", e.section)
	}
	section, _, _ = strings.Cut(section, "\n##")

	script := `queues() { "$QUEUES_PROGRAM" "$@"; }` + "\n" + e.before + "\n"
	for _, block := range codeBlock.FindAllStringSubmatch(introduction+"\n"+section, -1) {
		language, content := block[1], block[2]
		if language == "sh" {
			script += content
			continue
		}

		if e.wrapper != "" {
			content = fmt.Sprintf(e.wrapper, content)
		}
		if err := os.WriteFile(filepath.Join(dir, e.file), []byte(content), 0o600); err != nil {
			return err
		}
	}

	return os.WriteFile(filepath.Join(dir, "example.sh"), []byte(script+e.after), 0o600)
}

// testExample runs a client's example against a new server, and records the outcome in r.
func (run *runner) testExample(ctx context.Context, c client, home string, r *result) {
	outcome := step{Name: "guide", Outcome: passed}
	if printed, err := run.runExample(ctx, c, home); err != nil {
		outcome.Outcome, outcome.Reason = failed, err.Error()
		r.fail(append([]string{"guide: " + err.Error()}, lastLines(printed, 30)...)...)
	}
	r.Steps = append(r.Steps, outcome)
}

// runExample waits until the example has charged order 7 and dead-lettered the other order. It returns the
// example's output.
func (run *runner) runExample(ctx context.Context, c client, home string) (printed string, err error) {
	guide, err := os.ReadFile(filepath.Join(run.scripts, frameworksGuide))
	if err != nil {
		return "", err
	}
	work, err := os.MkdirTemp(run.work, c.name+"-")
	if err != nil {
		return "", err
	}

	c.operator = true
	c.run = []string{"bash", "-ec", "exec >output 2>&1; . ./example.sh"}
	c.env = append(slices.Clip(c.env), "home=$home", "scripts=$scripts")
	n, err := run.startNodes(work, "", c)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, n.stop()) }()

	if err := c.example.save(strings.ReplaceAll(string(guide), "127.0.0.1:9324", strings.TrimPrefix(n.url, "http://")), work); err != nil {
		return "", err
	}

	ctx, stop := context.WithTimeout(ctx, runDeadline)
	exited := make(chan struct{})
	defer func() { stop(); <-exited }()
	var exit error
	go func() {
		defer close(exited)
		exit = run.command(ctx, c, home, work, n).Run()
	}()

	for {
		select {
		case <-exited:
			text, _ := os.ReadFile(filepath.Join(work, "output")) // it only explains the failure
			return string(text), errors.Join(errors.New("the example ended or timed out before it charged one order and dead-lettered the other"), exit)
		case <-time.After(time.Second):
		}

		text, _ := os.ReadFile(filepath.Join(work, "output")) // the shell may not have created it yet
		if strings.Contains(string(text), "charged 7") && run.holds(ctx, n, "jobs_dlq", 1) && run.holds(ctx, n, "jobs", 0) {
			return string(text), nil
		}
	}
}

// holds reports whether a queue exists and has exactly want messages.
func (run *runner) holds(ctx context.Context, n *nodes, queue string, want int) bool {
	out, err := newCommand(ctx, run.server, "show", queue, "-n0", "--json", "--region=us-east-1", "--server", n.servers[0].Addresses().Admin).Output()
	if err != nil {
		return false
	}

	var shown struct {
		Queue struct {
			Visible  int
			InFlight int
			Delayed  int
		}
	}
	if err := json.Unmarshal(out, &shown); err != nil {
		return false
	}
	return shown.Queue.Visible+shown.Queue.InFlight+shown.Queue.Delayed == want
}
