// AWS SDK for JavaScript v2 on a developer's machine: "queues env" must hide the profiles in the home directory.
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { done, same, step, version } from "./steps.mjs";

version("aws-sdk");
const sdk = JSON.stringify(createRequire(import.meta.url).resolve("aws-sdk"));
const home = process.cwd();
const profile = "aws_access_key_id = AKIAREAL\naws_secret_access_key = real\n";
mkdirSync(".aws");
writeFileSync(".aws/credentials", `[default]\n${profile}[work]\n${profile}`);

const shell = {
  PATH: process.env.PATH,
  HOME: home,
  QUEUES_PROGRAM: process.env.QUEUES_PROGRAM,
  QUEUES_SERVER: process.env.QUEUES_SERVER,
  AWS_PROFILE: "work",
  AWS_USE_FIPS_ENDPOINT: "true",
  AWS_SDK_JS_SUPPRESS_MAINTENANCE_MODE_MESSAGE: "1",
};

// Reading a profile makes no request.
const printKeys = `
  const AWS = require(${sdk});
  const keyOf = (profile) => new AWS.SharedIniFileCredentials({ profile }).accessKeyId ?? "none";
  console.log(keyOf("work"), keyOf("default"));`;

// The SDK ignores the endpoint variables, so an application passes the endpoint itself.
const createQueue = `
  const AWS = require(${sdk});
  new AWS.SQS({ endpoint: process.env.AWS_ENDPOINT_URL }).createQueue({ QueueName: "jobs" }).promise().then((out) => console.log(out.QueueUrl));`;

/** @type {(env: NodeJS.ProcessEnv, program: string, ...args: string[]) => string} */
const output = (env, program, ...args) => execFileSync(program, args, { env, encoding: "utf8" }).trim();

/** @type {(code: string) => string} */
const afterEval = (code) => output(shell, "sh", "-c", 'eval "$("$QUEUES_PROGRAM" env)" && node -e "$0"', code);

await step("finds-profile-without-queues", () => same(output(shell, "node", "-e", printKeys), "AKIAREAL AKIAREAL"));

await step("hidden-in-shell", () => same(afterEval(printKeys), "none none"));

await step("hidden-in-test-helper", () => {
  const variables = JSON.parse(output(shell, shell.QUEUES_PROGRAM, "env", "--json"));
  same(output({ ...shell, ...variables }, "node", "-e", printKeys), "none test");
});

await step("create", () => same(new URL(afterEval(createQueue)).pathname, "/000000000000/jobs"));
done();
