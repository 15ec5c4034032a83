//go:build external

package docker

import (
	"archive/zip"
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"queues/engine/base/polltest"
)

var (
	opentofu = flag.String("opentofu", "", "the directory that .ci/tool opentofu prints")
	cdk      = flag.String("cdk", "", "the directory that .ci/tool cdk prints")
)

func TestFunctions(t *testing.T) {
	t.Parallel()
	tests, err := os.ReadFile("testdata/functions_test.py")
	if err != nil {
		t.Fatal(err)
	}

	// Every origin is allowed, so that only the adapter keeps web pages from deploying code.
	c := start(t, service{files: map[string]string{"/functions_test.py": string(tests)}, options: "-e DISABLE_CORS_CHECKS=1 -e SECRET=container"})
	t.Log(c.shell("python3 /functions_test.py -v"))
	wantContains(t, c.log(), "because the image has no runtime for java21", "will not run")
}

// The script with-images builds this image from the Dockerfile in dev-image.md.
func TestDerivedImageAddsRuntimes(t *testing.T) {
	t.Parallel()
	hooks, err := filepath.Abs("testdata/runtimes")
	if err != nil {
		t.Fatal(err)
	}

	c := start(t, service{image: "queues-dev-runtimes:" + *tag, options: "-v " + hooks + ":" + readyHooks + ":ro"})
	c.wantOutput(hookStates, "SUCCESSFUL")

	c.shell("queues send python hello; queues send java hello")
	c.awaitLog("[python] Python 3.12 got hello")
	c.awaitLog("[java] Java 21 got hello in call 1")

	// If the runtime interface client lacks a dependency, it can exit after each invocation.
	c.shell("queues send java again")
	c.awaitLog("[java] Java 21 got again in call 2")

	polltest.Until(t, "all messages to be deleted", func() bool {
		return c.shell("curl -fsS localhost:9325/api/queues | jq '[.queues[] | .visible + .inFlight] | add'") == "0"
	})
}

// deployment is a copy of testdata/deploy, and the container that it is deployed to.
type deployment struct {
	container
	dir string
}

// tool runs a program in the deployment's directory, with the container as its only endpoint.
func (d deployment) tool(command ...string) {
	d.t.Helper()
	endpoint := "http://" + run(d.t, "docker", "port", d.name, "4566")
	run(d.t, "env", append([]string{
		"--ignore-environment", "--chdir", d.dir, "HOME=" + d.dir, "PATH=" + filepath.Join(*tools, "bin") + ":/usr/bin:/bin",
		"NODE_PATH=" + filepath.Join(*cdk, "node_modules"), "CDK_DISABLE_CLI_TELEMETRY=true",
		"AWS_ENDPOINT_URL=" + endpoint, "AWS_REGION=us-east-1", "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test",
	}, command...)...)
}

// functionFiles has the file of each function in testdata/deploy, which reads the queue with the same name.
func functionFiles() map[string]string {
	return map[string]string{
		"python": "testdata/deploy/python/index.py",
		"node":   "testdata/deploy/node/index.mjs",
		"go":     filepath.Join(*tools, "bin/bootstrap"),
	}
}

// build writes each function's archive, with a file that names the release.
func (d deployment) build(release string) {
	d.t.Helper()
	for name, file := range functionFiles() {
		code, err := os.ReadFile(file)
		var archive bytes.Buffer
		files := zip.NewWriter(&archive)
		for entry, content := range map[string][]byte{filepath.Base(file): code, "release": []byte(release)} {
			w, _ := files.Create(entry) // writing to a buffer cannot fail
			w.Write(content)
		}
		if err := errors.Join(err, files.Close(), os.WriteFile(filepath.Join(d.dir, name+".zip"), archive.Bytes(), 0o644)); err != nil {
			d.t.Fatal(err)
		}
	}
}

// wantStored waits until a function has processed a message, and checks what it wrote to S3 and DynamoDB.
func (d deployment) wantStored(function, body, release string) {
	d.t.Helper()
	key := function + "/" + body
	d.awaitLog("[" + function + "] stored " + key)
	d.wantOutput("curl -fsS localhost:4566/results/"+key, release)
	d.wantOutput(fmt.Sprintf(`awslocal dynamodb get-item --table-name results --key '{"id":{"S":%q}}' | jq -r .Item.release.S`, key), release)
}

func TestDeployFunctions(t *testing.T) {
	tofu := filepath.Join(*opentofu, "bin/tofu")
	cdkCommand := func(args ...string) []string {
		return append([]string{filepath.Join(*cdk, "node_modules/.bin/cdk"), "--app", "node app.cjs", "--no-notices"}, args...)
	}
	for name, tool := range map[string]struct {
		prepare []string
		deploy  []string
	}{
		"CLI":      {},
		"OpenTofu": {[]string{tofu, "init", "-plugin-dir=" + filepath.Join(*opentofu, "plugins")}, []string{tofu, "apply", "-auto-approve", "-no-color"}},
		"CDK":      {cdkCommand("bootstrap"), cdkCommand("deploy", "--require-approval", "never")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS("testdata/deploy")); err != nil {
				t.Fatal(err)
			}
			d := deployment{start(t, service{options: "--network bridge -p 127.0.0.1::4566 -v " + dir + ":/deploy:ro"}), dir}

			for _, release := range []string{"first", "second"} {
				d.build(release)
				if release == "first" && tool.prepare != nil {
					d.tool(tool.prepare...)
				}
				if tool.deploy != nil {
					d.tool(tool.deploy...)
				} else {
					d.shell("bash /deploy/deploy.sh")
				}

				d.shell("for queue in python node go; do for body in fail " + release + "; do queues send $queue $body; done; done")
				d.shell("awslocal sns publish --topic-arn arn:aws:sns:us-east-1:000000000000:news --message news-" + release)
				for function := range functionFiles() {
					d.wantStored(function, release, release)
				}
				d.wantStored("python", "news-"+release, release)
			}

			polltest.Until(t, "the six failed messages, and no others, to be dead letters", func() bool {
				return d.shell("curl -fsS localhost:9325/api/queues | jq -c '[.queues[] | .visible + .inFlight] | sort'") == "[0,0,0,6]"
			})
			d.wantOutput("awslocal sqs receive-message --queue-url failed --max-number-of-messages 10 | jq -r '.Messages[].Body' | uniq", "fail")

			if name == "CDK" {
				d.shell("awslocal s3 cp /etc/hostname s3://uploads/")
				d.awaitLog(`"key": "hostname"`)
				d.tool(cdkCommand("destroy", "--force")...)
				d.wantOutput("awslocal sqs list-queues; ! awslocal s3 ls s3://uploads 2>/dev/null", "")
			}
		})
	}
}
