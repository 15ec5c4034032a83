// A suite as users write it. It knows only SQS, at AWS_ENDPOINT_URL.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { beforeEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { SQS } from "@aws-sdk/client-sqs";

assert.ok(process.env.AWS_ENDPOINT_URL, "set AWS_ENDPOINT_URL, or this suite would create queues on AWS");
const sqs = new SQS();
let QueueUrl;
beforeEach(async () => ({ QueueUrl } = await sqs.createQueue({ QueueName: randomUUID() })));

const send = (MessageBody, DelaySeconds) => sqs.sendMessage({ QueueUrl, MessageBody, DelaySeconds });
const receive = async (WaitTimeSeconds) => (await sqs.receiveMessage({ QueueUrl, WaitTimeSeconds })).Messages ?? [];

// Polls in a loop until it has handled so many messages, and returns their bodies.
async function consume(count, workMs = 0) {
  const bodies = [];
  while (bodies.length < count) {
    for (const { Body, ReceiptHandle } of await receive(20)) {
      await sleep(workMs);
      await sqs.deleteMessage({ QueueUrl, ReceiptHandle });
      bodies.push(Body);
    }
  }
  return bodies;
}

test("a reminder does not come early", async () => {
  await send("tea", 15);
  assert.deepEqual(await receive(2), []);
  assert.deepEqual(await consume(1), ["tea"]);
});

test("reminders come when they are due", async () => {
  await Promise.all([send("last", 60), send("first", 5), send("second", 30)]);
  assert.deepEqual(await consume(3), ["first", "second", "last"]);
});

test("slow workers handle each reminder once", async () => {
  const workers = [consume(1, 2000), consume(1, 2000)];
  await send("invoice", 5);
  await send("survey", 45);
  assert.deepEqual((await Promise.all(workers)).flat().sort(), ["invoice", "survey"]);
});
