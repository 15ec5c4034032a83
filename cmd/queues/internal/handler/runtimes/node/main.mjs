// A Lambda runtime for Node. Its arguments are the handler's file, its export, and
// "bundle" if esbuild must build the file first.
import { writeFileSync } from "node:fs";
import { nextInvocation, postError, postResponse } from "./api.mjs";
import { describe, LoadError } from "./errors.mjs";
import { handlerOf } from "./handler.mjs";
import { load } from "./load.mjs";
import { redirectFromAWS } from "./redirect.mjs";

const [file, exportName, build] = process.argv.splice(2);
process.env.AWS_EXECUTION_ENV ??= `AWS_Lambda_nodejs${parseInt(process.versions.node)}.x`;
if (process.env._QUEUES_DEV_ENDPOINT) {
  redirectFromAWS(process.env._QUEUES_DEV_ENDPOINT);
}

// The request ID of the current invocation, if any.
let running;

// Reports an uncaught error. As on Lambda, the batch fails and the process exits.
async function crash(error) {
  console.error(describe(error));
  const id = running;
  running = undefined;
  try {
    if (id) {
      await postError(id, error);
    }
  } finally {
    process.exit(1);
  }
}

async function start() {
  try {
    const module = await load(file, build === "bundle");
    return await handlerOf(module, exportName, file);
  } catch (error) {
    if (error instanceof LoadError) {
      writeFileSync(new URL("../load-error", import.meta.url), error.message);
    } else {
      console.error(describe(error));
    }
    process.exit(1);
  }
}

function contextOf(headers) {
  const deadline = Number(headers["lambda-runtime-deadline-ms"]);
  return {
    awsRequestId: headers["lambda-runtime-aws-request-id"],
    invokedFunctionArn: headers["lambda-runtime-invoked-function-arn"],
    functionName: process.env.AWS_LAMBDA_FUNCTION_NAME,
    functionVersion: process.env.AWS_LAMBDA_FUNCTION_VERSION,
    memoryLimitInMB: process.env.AWS_LAMBDA_FUNCTION_MEMORY_SIZE,
    logGroupName: process.env.AWS_LAMBDA_LOG_GROUP_NAME,
    logStreamName: process.env.AWS_LAMBDA_LOG_STREAM_NAME,
    identity: undefined,
    clientContext: undefined,
    callbackWaitsForEmptyEventLoop: true,
    getRemainingTimeInMillis: () => Math.max(deadline - Date.now(), 0),
  };
}

// Runs one invocation, and returns the function that posts its outcome.
async function invoke(handler, event, context) {
  const id = context.awsRequestId;
  try {
    const json = JSON.stringify(await handler(event, context)) ?? "null";
    return () => postResponse(id, json);
  } catch (error) {
    console.error(describe(error));
    return () => postError(id, error);
  }
}

process.on("uncaughtException", crash);
process.on("unhandledRejection", crash);

const handler = await start();
for (;;) {
  const { headers, body } = await nextInvocation();
  const context = contextOf(headers);
  process.env._X_AMZN_TRACE_ID = headers["lambda-runtime-trace-id"];
  running = context.awsRequestId;
  const post = await invoke(handler, JSON.parse(body), context);
  // Node reports a rejection only after the current task, and it must fail this batch.
  await new Promise(setImmediate);
  if (!running) {
    await new Promise(() => {}); // crash ends the process
  }
  running = undefined;
  await post();
}
