// Adapts a Cloudflare Workers module, with queue(batch, env, ctx) and optionally fetch, to Lambda's SQS
// event. Outcomes that batchItemFailures cannot express, such as retry delays, are sent to the Queues API
// by receipt handle.
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { createServer } from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { describe, LoadError } from "./errors.mjs";

const { endpoint, bindings, fetchPort } = JSON.parse(process.env._QUEUES_MODULE ?? "{}");
const token = process.env.QUEUES_BINDING_TOKEN;

const handlesPerCall = 10;
const maxDelaySeconds = 43_200;
// The server counts its 12 hours from the receive, which precedes the handler by the batch window.
const safeDelaySeconds = maxDelaySeconds - 20 * 60;

// Returns a Lambda handler that calls module.queue. With --fetch-port, it also serves module.fetch.
export async function adaptQueueModule(module, file) {
  const env = Object.fromEntries(Object.entries(bindings ?? {}).map(([name, url]) => [name, producerOf(name, url)]));
  if (fetchPort !== undefined) {
    await serveFetch(module, env, file);
  }
  return (event) => consume(module, env, event.Records);
}

// Calls the Queues API. Its errors have the API's code.
async function call(what, url, options) {
  const response = await fetch(url, options).catch((cause) => {
    throw new Error(`${what} failed: no response from ${endpoint}`, { cause });
  });
  if (response.ok) {
    return response;
  }
  const answer = await response.json().catch(() => null);
  const { code, message = `the status is ${response.status}`, details } = answer?.error ?? {};
  throw Object.assign(new Error(`${what} failed: ${message}`), { code, details });
}

async function post(what, url, body, headers) {
  const response = await call(what, url, { method: "POST", headers, body: JSON.stringify(body) });
  return response.json();
}

/**
 * @param {unknown} value Anything but null and undefined.
 * @returns {boolean}
 */
function isPlainObject(value) {
  return [Object.prototype, null].includes(Object.getPrototypeOf(value));
}

/**
 * Returns the options of a call, and throws if any part of them would be ignored.
 * @param {string} method
 * @param {unknown} options
 * @param {string[]} [known] The names of the options, unless the server checks them.
 * @returns {Record<string, unknown>}
 */
function optionsOf(method, options, known) {
  if (options === undefined || options === null) {
    return {};
  }
  if (!isPlainObject(options)) {
    throw new TypeError(`the options of ${method} must be an object such as { delaySeconds: 60 }, but have the type ${options.constructor?.name}`);
  }
  const unknown = known && Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw new TypeError(`${method} has no option ${unknown}: use ${known.join(", ")}`);
  }
  return options;
}

// Consuming

async function consume(module, env, records) {
  // An outcome is { retry, delaySeconds }. The first outcome for a record wins.
  const outcomes = new Map();
  let hasEnded = false;
  const decide = (chosen, outcome) => {
    for (const record of chosen.filter((record) => !outcomes.has(record))) {
      if (hasEnded && outcome.retry) {
        throw new Error(`retry() came too late to keep the message ${record.messageId}, because queue() had returned: await the work, or pass it to ctx.waitUntil`);
      }
      outcomes.set(record, outcome);
    }
  };

  const began = Date.now();
  const { ctx, finished } = newContext();
  const batch = await batchOf(records, decide);
  try {
    const running = new Set();
    ctx.waitUntil(invocation.run({ ctx, running }, callQueue, module, batch, env, ctx));
    await finished();

    // Work that the handler did not await may start more. If it fails, Node reports that after the current task.
    do {
      await Promise.allSettled(running);
      await new Promise(setImmediate);
      await finished();
    } while (running.size > 0);
  } catch (error) {
    decide(records, { retry: true });
    await settleByHandle(outcomes, began);
    throw error;
  }
  hasEnded = true;
  ctx.waitUntil = () => {
    throw new Error("ctx.waitUntil came too late to keep the batch open, because queue() had returned: call it before that");
  };

  const retried = records.filter((record) => outcomes.get(record)?.retry);
  if (retried.length > 0) {
    await settleByHandle(outcomes, began);
  }
  return { batchItemFailures: retried.map((record) => ({ itemIdentifier: record.messageId })) };
}

/**
 * @param {{queue: Function}} module
 * @param {...object} args
 * @returns {Promise<void>}
 */
async function callQueue(module, ...args) {
  const returned = await module.queue(...args);
  if (typeof returned?.next === "function") {
    throw new TypeError("the handler is a generator, so its body has not run");
  }
  if (returned?.batchItemFailures?.length > 0) {
    throw new TypeError("an export named queue cannot return batchItemFailures: call retry() on those messages");
  }
}

// The array of a batch's messages, and of what methods such as filter make of it. A plain array drops the promises
// of an async callback unless the handler awaits them, so the messages would be deleted before their work has ended.
class Messages extends Array {
  /**
   * @param {Function} callback
   * @param {unknown} [self]
   * @returns {void}
   */
  forEach(callback, self) {
    for (const result of super.map(callback, self)) {
      if (result instanceof Promise) {
        invocation.getStore()?.ctx.waitUntil(result);
      }
    }
  }

  /**
   * @param {Function} callback
   * @param {unknown} [self]
   * @returns {unknown[]}
   */
  map(callback, self) {
    return super.map((...args) => {
      const result = callback.apply(self, args);
      return result instanceof Promise ? keepBatchOpen(result) : result;
    });
  }
}

// Has the ctx of the running batch, and a Set of the promises that keep the batch open.
const invocation = new AsyncLocalStorage();

/**
 * Keeps the running batch open until a promise settles. If it fails and the handler ignores the returned promise,
 * Node reports an unhandled rejection, which fails the batch.
 * @template T
 * @param {Promise<T>} promise
 * @returns {Promise<T>}
 */
function keepBatchOpen(promise) {
  const running = invocation.getStore()?.running.add(promise);
  return promise.finally(() => running?.delete(promise));
}

async function batchOf(records, decide) {
  const messages = new Messages();
  for (const record of records) {
    messages.push({
      id: record.messageId,
      timestamp: new Date(Number(record.attributes.SentTimestamp)),
      body: await bodyOf(record),
      attempts: Number(record.attributes.ApproximateReceiveCount),
      ack: () => decide([record], { retry: false }),
      retry: (options) => decide([record], retryOf(options)),
    });
  }
  const batch = {
    queue: records[0].eventSourceARN.split(":").at(-1),
    messages,
    ackAll: () => decide(records, { retry: false }),
    retryAll: (options) => decide(records, retryOf(options)),
  };
  // A Lambda handler that found no records would return, and its messages would be deleted.
  return Object.defineProperty(batch, "Records", {
    get() {
      throw new TypeError("an export named queue gets batch.messages: give a Lambda handler another name");
    },
  });
}

function retryOf(options) {
  const { delaySeconds } = optionsOf("retry()", options, ["delaySeconds"]);
  const isDelay = Number.isInteger(delaySeconds) && delaySeconds >= 0 && delaySeconds <= maxDelaySeconds;
  if (delaySeconds !== undefined && !isDelay) {
    throw new RangeError(`delaySeconds must be a whole number from 0 to ${maxDelaySeconds}`);
  }
  return { retry: true, delaySeconds };
}

// Decodes a body according to its content type attribute. Like the Queues API, it falls back to text or
// bytes if the body is not valid for that type.
async function bodyOf(record) {
  const attribute = record.messageAttributes["queues.contentType"];
  const claimed = attribute?.dataType === "String" ? attribute.stringValue : "text";
  let bytes = new TextEncoder().encode(record.body).buffer;
  if (record.body.startsWith('{"queuesLargeBody":')) {
    // A sender can forge the pointer, so its URL is not used.
    const headers = { "Queues-Receipt-Handle": record.receiptHandle };
    const response = await call(`fetching the body of ${record.messageId}`, `${endpoint}/live/v1/body`, { headers });
    bytes = await response.arrayBuffer();
  }
  const text = claimed === "bytes" ? undefined : textOf(bytes);
  if (text === undefined) {
    return bytes;
  }
  try {
    return claimed === "json" ? JSON.parse(text) : text;
  } catch {
    return text;
  }
}

// Returns undefined unless the bytes are text that SQS can carry.
function textOf(bytes) {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    return /[\0-\x08\v\f\x0e-\x1f\ufffe\uffff]/.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

// Returns a handler's ctx and a function, finished, that waits for every promise passed to ctx.waitUntil,
// including promises added while it waits, and then throws the first error.
function newContext() {
  const pending = [];
  const errors = [];
  const waitUntil = (promise) => {
    if (typeof promise === "function") {
      throw new TypeError("ctx.waitUntil needs a promise, but got a function: call the function");
    }
    pending.push(Promise.resolve(promise).catch((error) => errors.push(error)));
  };
  const finished = async () => {
    while (pending.length > 0) {
      await pending.shift();
    }
    for (const error of errors.slice(1)) {
      console.error(describe(error));
    }
    if (errors.length > 0) {
      throw errors[0];
    }
  };
  return { ctx: { waitUntil }, finished };
}

// Deletes the acknowledged messages, which would otherwise be redelivered after an exception or an earlier
// failure in their FIFO group. Then sets the retry delays as visibility timeouts.
async function settleByHandle(outcomes, began) {
  const longestDelay = safeDelaySeconds - 60 * Math.floor((Date.now() - began) / 60_000);
  const acknowledged = [];
  const delayed = [];
  for (const [{ receiptHandle }, { retry, delaySeconds }] of outcomes) {
    if (!retry) {
      acknowledged.push(receiptHandle);
    } else if (delaySeconds !== undefined) {
      delayed.push({ receiptHandle, visibilityTimeoutSeconds: Math.min(delaySeconds, longestDelay) });
    }
  }
  await postInBatches("ack()", "acknowledge", "receiptHandles", acknowledged);
  await postInBatches("the delay of retry()", "visibility", "entries", delayed);
}

// Posts entries in batches. Failures are only logged, because they cause at worst an early or duplicate
// delivery.
async function postInBatches(what, path, field, entries) {
  for (let from = 0; from < entries.length; from += handlesPerCall) {
    try {
      const { results } = await post(what, `${endpoint}/live/v1/${path}`, { [field]: entries.slice(from, from + handlesPerCall) });
      for (const { error } of results.filter(({ ok }) => !ok)) {
        console.error(`${what} failed: ${error.message}`);
      }
    } catch (error) {
      console.error(error.message);
    }
  }
}

// Producing

function producerOf(name, url) {
  // A bearer token, even a dummy, keeps the server from treating this as an SQS request.
  const headers = { Authorization: `Bearer ${token || "none"}` };
  const sendBatch = async (messages, options) => {
    const { delaySeconds } = optionsOf("sendBatch()", options, ["delaySeconds"]);
    const encoded = [...messages].map((message) => encode(message, delaySeconds));
    await keepBatchOpen(post(`the send to env.${name}`, url, { messages: encoded }, headers));
  };
  const send = async (body, options) => sendBatch([{ ...optionsOf("send()", options), body }]);
  return { send, sendBatch };
}

// Converts a message for the Queues API. Other fields pass through, so that the server can reject unknown
// fields.
function encode({ body, contentType = "json", delaySeconds, ...others }, batchDelaySeconds) {
  delaySeconds ??= batchDelaySeconds;
  if (typeof delaySeconds === "number" && !Number.isFinite(delaySeconds)) {
    throw new RangeError(`delaySeconds must be a whole number, but is ${delaySeconds}`); // JSON would make it null
  }
  return { ...others, body: encodeBody(body, contentType), contentType, delaySeconds };
}

function encodeBody(body, contentType) {
  switch (contentType) {
    case "text":
      if (typeof body !== "string") {
        throw new TypeError("the contentType text needs a string");
      }
      return body;
    case "json": {
      const json = JSON.stringify(body, rejectEmptied);
      if (json === undefined) {
        throw new TypeError("the contentType json needs a value that JSON can hold");
      }
      // SQS can carry these two only as escapes.
      return json.replaceAll("\ufffe", "\\ufffe").replaceAll("\uffff", "\\uffff");
    }
    case "bytes":
      if (ArrayBuffer.isView(body)) {
        return Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString("base64");
      }
      if (!(body instanceof ArrayBuffer)) {
        throw new TypeError("the contentType bytes needs an ArrayBuffer or a view of one");
      }
      return Buffer.from(body).toString("base64");
    default:
      return ""; // the server says why it rejects the type
  }
}

/**
 * A replacer for JSON.stringify. It throws for a value such as an ArrayBuffer, a Map or a promise, which would become {},
 * and for an Error, which would lose its message.
 * @param {string} key
 * @param {unknown} value
 * @returns {unknown}
 */
function rejectEmptied(key, value) {
  if (typeof value !== "object" || value === null || Array.isArray(value) || isPlainObject(value)) {
    return value;
  }
  if (Object.keys(value).length === 0 || value instanceof Error) {
    const type = value.constructor?.name;
    const where = key === "" ? "the body" : `the field ${key}`;
    throw new TypeError(`JSON cannot hold the ${type} in ${where}: convert it, or send binary data with the contentType bytes`);
  }
  return value;
}

// Serving fetch

async function serveFetch(module, env, file) {
  if (typeof module.fetch !== "function") {
    throw new LoadError(`${file} exports no function fetch beside queue: export it, or leave out --fetch-port`);
  }
  const server = createServer((incoming, outgoing) => {
    if (mayComeFromAnotherSite(incoming.headers)) {
      const reason = "--fetch-port rejected a request from another website or for another host name: use 127.0.0.1 or localhost";
      console.error(reason);
      outgoing.writeHead(403, { "Content-Type": "text/plain" }).end(reason);
      return;
    }
    const { ctx, finished } = newContext();
    ctx.waitUntil(respond(incoming, outgoing, (request) => module.fetch(request, env, ctx)));
    finished().catch((error) => console.error(describe(error)));
  });
  await once(server.listen(fetchPort, "127.0.0.1"), "listening").catch((error) => {
    throw new LoadError(`--fetch-port cannot be opened: ${error.message}`);
  });
  console.log(`fetch listens on http://127.0.0.1:${server.address().port}`);
}

// Matches URLs whose host no other website can own.
const localURL = /^https?:\/\/(([\w-]+\.)*localhost|127\.0\.0\.1|\[::1\]|host\.docker\.internal)(:\d+)?(\/|$)/i;

// Without this check, any page in the user's browser could send messages through the module's
// bindings. Checking the Host header prevents DNS rebinding.
function mayComeFromAnotherSite(headers) {
  if (!localURL.test(`http://${headers.host}`)) {
    return true;
  }
  const page = headers.origin ?? headers.referer;
  if (page !== undefined) {
    return !localURL.test(page);
  }
  return headers["sec-fetch-site"] === "cross-site";
}

async function respond(incoming, outgoing, handle) {
  try {
    const { method, headers } = incoming;
    const body = method === "GET" || method === "HEAD" ? undefined : Readable.toWeb(incoming);
    const url = `http://127.0.0.1:${incoming.socket.localPort}${incoming.url}`;
    const response = await handle(new Request(url, { method, headers, body, duplex: "half" }));
    if (!(response instanceof Response)) {
      throw new TypeError("fetch must return a Response");
    }
    // As in Workers, the body is not encoded: fetch decodes it, but keeps the origin's headers.
    const sent = new Headers(response.headers);
    if (sent.has("Content-Encoding")) {
      sent.delete("Content-Encoding");
      sent.delete("Content-Length");
    }
    outgoing.writeHead(response.status, [...sent].flat());
    await pipeline(response.body ?? [], outgoing);
  } catch (error) {
    if (!outgoing.headersSent) {
      outgoing.writeHead(500).end();
    }
    throw error;
  }
}
