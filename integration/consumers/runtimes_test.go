//go:build external

package consumers

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// runtimeCase is a handler that gets one message, "hello".
type runtimeCase struct {
	handler string
	files   map[string]string
	want    []string
	// cannotLoad means that the command ends with an error, and says the first of want once.
	cannotLoad bool
}

const failFirst = `{batchItemFailures: [{itemIdentifier: event.Records[0].messageId}]}`

// pythonThread keeps an interpreter from ending by itself.
const pythonThread = "import sys, threading; threading.Thread(target=threading.Event().wait).start()\n"

var runtimeCases = map[string]runtimeCase{
	"ESModule": {
		handler: "src/app.handler",
		files: map[string]string{"src/app.mjs": `const word = await Promise.resolve("awaited");
export async function handler(event, context) {
  const { _HANDLER, AWS_EXECUTION_ENV, LAMBDA_TASK_ROOT, _X_AMZN_TRACE_ID } = process.env;
  console.log(word, _HANDLER, AWS_EXECUTION_ENV.slice(0, 17), LAMBDA_TASK_ROOT === process.cwd(), _X_AMZN_TRACE_ID.slice(0, 7));
  console.log(context.awsRequestId.length, context.functionVersion, context.memoryLimitInMB, context.logGroupName, context.invokedFunctionArn);
  console.log("in time:", context.getRemainingTimeInMillis() > 0 && context.getRemainingTimeInMillis() <= 30000);
}`},
		want: []string{
			"awaited src/app.handler AWS_Lambda_nodejs true Root=1-", "in time: true", "1 processed",
			"36 $LATEST 512 /aws/lambda/TestRuntimes-ESModule arn:aws:lambda:eu-west-1:000000000000:function:TestRuntimes-ESModule",
		},
	},
	"NestedCallback": {
		handler: "index.jobs.run",
		files: map[string]string{"index.js": `module.exports = Object.assign({}, {jobs: {run(event, context, callback) {
  setTimeout(() => console.log("the loop ran empty"), 20);
  callback(null, ` + failFirst + `);
}}});`},
		want: []string{"the loop ran empty\n", "1 of 1 listed in batchItemFailures"},
	},
	"CallbackThatDoesNotWait": {
		handler: "index.handler",
		files: map[string]string{"index.cjs": `setInterval(() => {}, 1000);
exports.handler = (event, context, callback) => {
  context.callbackWaitsForEmptyEventLoop = false;
  callback();
};`},
		want: []string{"1 processed"},
	},
	"CallbackWithError": {
		handler: "index.handler",
		files:   map[string]string{"index.js": `exports.handler = (event, context, callback) => setTimeout(callback, 1, new RangeError("too far"));`},
		want:    []string{"(receive 1): RangeError: too far"},
	},
	"CallbackBeforeAPromise": {
		handler: "index.handler",
		files:   map[string]string{"index.js": `exports.handler = async (event, context, callback) => { callback(null, ` + failFirst + `); callback(); };`},
		want:    []string{"1 of 1 listed in batchItemFailures"},
	},
	"Generator": {
		handler: "index.handler",
		files:   map[string]string{"index.js": `exports.handler = async function* () {};`},
		want:    []string{"(receive 1): TypeError: the handler is a generator"},
	},
	"NestedQueueHandler": {
		handler: "index.worker.queue",
		files:   map[string]string{"index.js": `exports.worker = { queue: (batch) => batch.retryAll() };`},
		want:    []string{"1 of 1 listed in batchItemFailures"},
	},
	"Synchronous": {
		handler: "index.handler",
		files:   map[string]string{"index.js": `exports.handler = () => {};`},
		want:    []string{"1 processed"},
	},
	"Throw": {
		handler: "index.handler",
		files:   map[string]string{"index.mjs": "export async function handler() {\n  throw new TypeError('no customer');\n}"},
		want:    []string{"index.mjs:2:9", "(receive 1): TypeError: no customer"},
	},
	"UnhandledRejection": {
		handler: "index.handler",
		files:   map[string]string{"index.mjs": `export async function handler() { Promise.reject(new Error("forgotten")); }`},
		want:    []string{"(receive 1): Error: forgotten", "The function exited (exit status 1)"},
	},
	"NeverSettles": {
		handler: "index.handler",
		files:   map[string]string{"index.mjs": `export const handler = () => new Promise(() => {});`},
		want:    []string{"(receive 1): Error: the handler's promise never settled"},
	},
	"ThrowAtStart": {
		handler: "index.handler",
		files:   map[string]string{"index.mjs": `throw new Error("no database");`},
		want:    []string{"Error: no database", "Restarting in 200ms"},
	},
	"NoExport": {
		handler:    "index.handler",
		cannotLoad: true,
		files:      map[string]string{"index.mjs": `export function run() {}`},
		want:       []string{"index.mjs exports no function handler: export it, or name one that is exported: run"},
	},
	"NoPackage": {
		handler:    "index.handler",
		cannotLoad: true,
		files:      map[string]string{"index.mjs": `import "left-out";`},
		want:       []string{"run npm install", "left-out"},
	},
	"NoSDK": {
		handler:    "index.handler",
		cannotLoad: true,
		files:      map[string]string{"index.js": `require("aws-sdk/clients/sqs");`},
		want:       []string{"Lambda provides the AWS SDK", `"npm install --save-dev aws-sdk"`},
	},
	"FetchFromAWS": {
		handler: "index.handler",
		files: map[string]string{"index.mjs": `export async function handler() {
  const response = await fetch("https://sqs.eu-west-1.amazonaws.com/", { method: "POST", body: new URLSearchParams({ Action: "ListQueues" }) });
  console.log(await response.text());
}`},
		want: []string{"Requests for sqs.eu-west-1.amazonaws.com go to http://127.0.0.1:", "<ListQueuesResult", "1 processed"},
	},
	"SyntaxErrorInAnImport": {
		handler:    "index.handler",
		cannotLoad: true,
		files:      map[string]string{"index.mjs": `import "./lib.mjs";`, "lib.mjs": "\nconst = 1;"},
		want:       []string{"SyntaxError:", "lib.mjs:2"},
	},
	"NoEsbuild": {
		handler:    "index.handler",
		cannotLoad: true,
		files:      map[string]string{"index.ts": ""},
		want:       []string{"npm install --save-dev esbuild"},
	},
	"Python": {
		handler: "shop.orders.handler",
		files: map[string]string{
			"shop/words.py": `WORD = "relative"`,
			"shop/orders.py": `import logging, os
from .words import WORD
def handler(event, context):
    logging.info("hidden")
    logging.warning("body %s", event["Records"][0]["body"])
    print(WORD, os.environ["_HANDLER"], os.environ["AWS_EXECUTION_ENV"][:18], os.environ["_X_AMZN_TRACE_ID"][:7])
    print(len(context.aws_request_id), context.function_name, 0 < context.get_remaining_time_in_millis() <= 30000)
`,
		},
		want: []string{"[WARNING]\t20", "\tbody hello", "relative shop.orders.handler AWS_Lambda_python3 Root=1-", "36 TestRuntimes-Python True", "1 processed"},
	},
	"PythonReturnsBytes": {
		handler: "app.handler",
		files:   map[string]string{"app.py": `def handler(event, context): return b"\xff"`},
		want:    []string{"1 processed"},
	},
	"PythonReturnsMoreThanJSON": {
		handler: "app.handler",
		files: map[string]string{"app.py": `import collections, decimal
Response = collections.namedtuple("Response", "batchItemFailures price")
def handler(event, context):
    return Response([{b"itemIdentifier": event["Records"][0]["messageId"].encode()}], decimal.Decimal("1.5"))
`},
		want: []string{"1 of 1 listed in batchItemFailures"},
	},
	"PythonRaises": {
		handler: "app.handler",
		files:   map[string]string{"app.py": "def handler(event, context):\n    raise KeyError('customer')\n"},
		want:    []string{`app.py", line 2, in handler`, "(receive 1): KeyError: 'customer'"},
	},
	"PythonCallsAWS": {
		handler: "app.handler",
		files:   map[string]string{"app.py": "import http.client\ndef handler(event, context):\n    http.client.HTTPSConnection('sns.eu-west-1.amazonaws.com').connect()\n"},
		want:    []string{"a function cannot call sns.eu-west-1.amazonaws.com"},
	},
	"PythonSpawns": {
		handler: "app.handler",
		files: map[string]string{"app.py": `import multiprocessing
def handler(event, context):
    child = multiprocessing.get_context("spawn").Process(target=print, args=("in the child",))
    child.start()
    child.join()
`},
		want: []string{"in the child", "1 processed"},
	},
	"PythonNoFunction": {
		handler:    "app.handler",
		cannotLoad: true,
		files:      map[string]string{"app.py": ""},
		want:       []string{"app.py has no function handler"},
	},
	"PythonNoPackage": {
		handler:    "app.handler",
		cannotLoad: true,
		files:      map[string]string{"app.py": "import left_out"},
		want:       []string{"No module named 'left_out'", `app.py", line 1`, "activate the virtual environment"},
	},
	"PythonNoPackageAfterAThread": {
		handler:    "app.handler",
		cannotLoad: true,
		files:      map[string]string{"app.py": pythonThread + "import left_out"},
		want:       []string{"No module named 'left_out'"},
	},
	"PythonExitsAfterAThread": {
		handler: "app.handler",
		files:   map[string]string{"app.py": pythonThread + "sys.exit('no database')"},
		want:    []string{"no database", "Restarting in 200ms"},
	},
}

// packageCases need the packages of the directory project.
var packageCases = map[string]runtimeCase{
	"SDK2": {
		handler: "index.handler",
		files: map[string]string{"index.cjs": `const AWS = require("aws-sdk");
exports.handler = async () => {
  const { TopicArn } = await new AWS.SNS().createTopic({ Name: "news" }).promise();
  await new AWS.SNS().publish({ TopicArn, Message: "hello" }).promise();
  const { QueueUrl } = await new AWS.SQS().getQueueUrl({ QueueName: "forwarded" }).promise();
  await new AWS.SQS().sendMessage({ QueueUrl, MessageBody: "hello" }).promise();
  await new AWS.DynamoDB().listTables().promise().catch((error) => console.log(error.message));
};`},
		want: []string{"--forward dynamodb=URL", "1 processed"},
	},
	"SDK3WithAQueueURLOfAWS": {
		handler: "index.handler",
		files: map[string]string{"index.mjs": `import { SQS } from "@aws-sdk/client-sqs";
export const handler = () => new SQS().sendMessage({ QueueUrl: "https://sqs.eu-west-1.amazonaws.com/000000000000/forwarded", MessageBody: "hello" });`},
		want: []string{"1 processed"},
	},
	"NoSDKInTypeScript": {
		handler:    "index.handler",
		cannotLoad: true,
		files:      map[string]string{"index.ts": `export * from "@aws-sdk/client-s3"; export * from "@aws-sdk/client-sns";`},
		want:       []string{`"npm install --save-dev @aws-sdk/client-s3 @aws-sdk/client-sns"`},
	},
	"SourceMap": {
		handler: "index.handler",
		files: map[string]string{
			"tsconfig.json": `{"compilerOptions": {"paths": {"@lib/*": ["./lib/*"]}}}`,
			"lib/check.ts":  "type Nothing = never;\n\nexport function check(): Nothing {\n  throw new Error('typed');\n}",
			"index.ts":      `import { check } from "@lib/check"; export const handler = async () => check();`,
		},
		want: []string{"lib/check.ts:4:9", "(receive 1): Error: typed"},
	},
	"CommonJSWithPackages": {
		handler: "index.handler",
		files: map[string]string{
			"package.json": "{}",
			"index.ts": `import { Logger } from "@aws-lambda-powertools/logger"; import { basename } from "path";
export const handler = async (): Promise<void> => new Logger().info(basename(__dirname));`,
		},
		want: []string{`"message":"CommonJSWithPackages"`, "1 processed"},
	},
	"TopLevelAwait": {
		handler: "index.handler",
		files:   map[string]string{"package.json": "{}", "index.ts": `const n: number = await 1; export const handler = async () => n;`},
		want:    []string{"1 processed"},
	},
	"DefaultExportInCommonJS": {
		handler: "index.queue",
		files:   map[string]string{"package.json": "{}", "index.ts": `export default { queue(batch: any) { console.log("got", batch.messages[0].body); } };`},
		want:    []string{"got hello", "1 processed"},
	},
	"BuildError": {
		handler:    "index.handler",
		cannotLoad: true,
		files:      map[string]string{"index.mts": "\nconst = 1;"},
		want:       []string{"index.mts:2:6"},
	},
}

func TestRuntimes(t *testing.T) {
	t.Parallel()
	server := startDev(t, t.TempDir())
	for name, c := range runtimeCases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.check(t, server, t.TempDir())
		})
	}
}

var foreignFrame = regexp.MustCompile(`queues-runtime-|node:internal|importlib|\thidden`)

func (c runtimeCase) check(t *testing.T, server *command, folder string) {
	writeFiles(t, folder, c.files)
	f := server.function(t, folder, "--handler "+c.handler, "hello")
	f.awaitOutput(c.want...)
	if c.cannotLoad {
		<-f.Done()
		if said := strings.Count(f.output.String(), c.want[0]); said != 1 || f.State().ExitCode() != 1 {
			t.Errorf("got the reason %d times and %v, want it once and exit status 1", said, f.State())
		}
	}
	if found := foreignFrame.FindString(f.output.String()); found != "" {
		t.Errorf("the output has %q, want no stack frame that matches %s", found, foreignFrame)
	}
	fs.WalkDir(os.DirFS(folder), ".", func(path string, entry fs.DirEntry, err error) error {
		_, written := c.files[path]
		if err == nil && !entry.IsDir() && !written {
			t.Errorf("%s was left in the user's folder", path)
		}
		return err
	})
}
