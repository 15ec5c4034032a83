// Starts a Queues server for a test. Copy this file, and queues.d.cts if you want types.
// It works with import and require, and needs no package. "queues help test-controls" explains the calls.
//
//   const queues = await start()
//   const client = new SQSClient(queues.config)
//   await queues.stop()
'use strict'

const { spawn } = require('node:child_process')
const { existsSync } = require('node:fs')
const http = require('node:http')
const path = require('node:path')
const { createInterface } = require('node:readline')
const { clearTimeout, setTimeout } = require('node:timers')

const FLAGS = ['--listen=127.0.0.1:0', '--admin=127.0.0.1:0', '--log-format=json', '--stop-with-stdin']
const START_TIMEOUT_MS = 60_000
const LOG_LINES = 200
// Jest and Vitest abort a test after 5 seconds. A wait must fail sooner, or its explanation is lost.
const WAIT_TIMEOUT = '3s'

// The global agent may have a proxy, and its open connections would outlive a test.
const agent = new http.Agent()

async function start({ args = [], binary } = {}) {
  const server = new ServerProcess(findBinary(binary), args)
  try {
    return new Queues(server, await server.serving())
  } catch (cause) {
    await server.stop()
    throw new Error(`queues did not start: ${cause.message}\n${server.log}`)
  }
}

// Returns the binary to run: the option, QUEUES_TEST_BINARY, the npm package's binary, or "queues" on the
// PATH.
function findBinary(option) {
  const finder = path.join(__dirname, 'queues-binary.cjs') // missing if this file was copied into a project
  return option || process.env.QUEUES_TEST_BINARY || (existsSync(finder) ? require(finder)() : 'queues')
}

// The server exits when its standard input closes, so it never outlives this process.
class ServerProcess {
  #child
  #lines
  #closed
  #tail = []

  constructor(binary, args) {
    const variables = Object.entries(process.env).filter(([name]) => !/^QUEUES_/i.test(name))
    // The server rejects repeated flags, so omit the defaults that args override.
    const given = args.map((arg) => String(arg).split('=')[0])
    const defaults = FLAGS.filter((flag) => !given.includes(flag.split('=')[0]))
    this.#child = spawn(binary, ['dev', ...defaults, ...args], {
      env: { ...Object.fromEntries(variables), AWS_REGION: 'us-east-1' }, // the same on every machine
      stdio: ['pipe', 'ignore', 'pipe'],
      detached: true, // lets the server remove its data even if our process group is killed
      windowsHide: true,
    })
    this.#closed = new Promise(resolve => this.#child.on('close', resolve))
    this.#child.stdin.on('error', () => {}) // the server has already exited
    this.#lines = createInterface({ input: this.#child.stderr })
    this.#lines.on('line', line => {
      this.#tail.push(line)
      this.#tail.splice(0, this.#tail.length - LOG_LINES)
    })
  }

  get log() {
    return this.#tail.join('\n')
  }

  // Waits for the "serving" log entry, which has the addresses, and returns it. Afterwards the child process
  // no longer keeps Node running.
  async serving() {
    let timer
    const serving = new Promise((resolve, reject) => {
      const fail = text => reject(new Error(text))
      this.#lines.on('line', line => {
        if (line.includes('"msg":"serving"')) resolve(line)
      })
      this.#child.on('error', error => fail(`${error.message}. Put queues on the PATH, or set QUEUES_TEST_BINARY.`))
      this.#child.on('close', (code, signal) => fail(`it exited with ${signal ?? `code ${code}`}.`))
      timer = setTimeout(fail, START_TIMEOUT_MS, 'timed out waiting for the "serving" log entry, which requires JSON logs at level info.')
    })
    const line = await serving.finally(() => clearTimeout(timer))
    for (const handle of this.#handles()) handle.unref()
    return JSON.parse(line)
  }

  async stop() {
    for (const handle of this.#handles()) handle.ref()
    this.#child.stdin.destroy()
    await this.#closed
  }

  #handles() {
    return [this.#child, this.#child.stdin, this.#child.stderr]
  }
}

class Queues {
  #server

  constructor(server, { endpoint, admin, account, region }) {
    this.#server = server
    this.endpoint = endpoint
    this.adminUrl = `http://${admin}`
    this.account = account
    this.region = region
  }

  get config() {
    const credentials = { accessKeyId: this.account, secretAccessKey: 'test' }
    return { endpoint: this.endpoint, region: this.region, credentials }
  }

  get env() {
    const others = process.env.no_proxy ?? process.env.NO_PROXY
    const direct = [new URL(this.endpoint).hostname, others].filter(Boolean).join(',')
    return {
      AWS_ENDPOINT_URL_SQS: this.endpoint,
      AWS_ENDPOINT_URL_SNS: this.endpoint,
      AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: 'false', // the user's shell or profile may set it
      AWS_REGION: this.region,
      AWS_DEFAULT_REGION: this.region,
      AWS_ACCESS_KEY_ID: this.account,
      AWS_SECRET_ACCESS_KEY: 'test',
      NO_PROXY: direct,
      no_proxy: direct,
    }
  }

  get log() {
    return this.#server.log
  }

  sqs(action, input = {}) {
    const headers = { 'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': `AmazonSQS.${action}` }
    return request('POST', this.endpoint, input, headers)
  }

  call(method, route, body) {
    return request(method, this.adminUrl + route, body, { 'Content-Type': 'application/json' })
  }

  async now() {
    const clock = await this.call('GET', '/test/clock')
    return new Date(clock.now)
  }

  advance(duration) {
    return this.call('POST', '/test/clock', { advance: duration })
  }

  freeze() {
    return this.call('POST', '/test/clock', { freeze: true })
  }

  unfreeze() {
    return this.call('POST', '/test/clock', { freeze: false })
  }

  runClock(options = {}) {
    return this.call('POST', '/test/clock/run', withTimeout(options))
  }

  reset(scope = {}) {
    // JSON would drop an unset variable, and the server would reset everything.
    const parts = Object.entries(scope).map(([name, value]) => [name, value ?? null])
    return this.call('POST', '/test/reset', Object.fromEntries(parts))
  }

  inject(fault, rule) {
    return this.call('POST', '/test/faults', { ...(typeof fault === 'string' ? { fault } : fault), ...rule })
  }

  clearFaults() {
    return this.call('DELETE', '/test/faults')
  }

  wait(queue, counts) {
    return this.#queryQueue(queue, 'wait', withTimeout(counts))
  }

  waitEmpty(queue, options) {
    return this.wait(queue, { visible: 0, inFlight: 0, delayed: 0, ...options })
  }

  async waitForMessages(queue, match) {
    const found = await this.#queryQueue(queue, 'messages/wait', withTimeout(match))
    return found.messages
  }

  history(queue, options) {
    return this.#queryQueue(queue, 'history', options)
  }

  stop() {
    return this.#server.stop()
  }

  [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    return this.stop()
  }

  #queryQueue(queue, route, parameters = {}) {
    const query = new URLSearchParams()
    for (const [name, values] of Object.entries(parameters)) {
      for (const value of [values ?? []].flat()) query.append(name, value)
    }
    return this.call('GET', `/test/queues/${encodeURIComponent(queue)}/${route}?${query}`)
  }
}

function withTimeout(options) {
  return { ...options, timeout: options?.timeout ?? WAIT_TIMEOUT }
}

async function request(method, url, body, headers) {
  const response = await new Promise((resolve, reject) => {
    const sent = http.request(url, { method, headers, agent }, resolve)
    sent.on('error', reject)
    sent.end(JSON.stringify(body))
  })
  let text = ''
  for await (const part of response.setEncoding('utf8')) text += part
  if (response.statusCode >= 300) throw failure(response.statusCode, text)
  return JSON.parse(text || '{}')
}

// Converts an error response to an Error. Admin API errors have a code and a message, and other bodies are
// used verbatim.
function failure(status, text) {
  const { code, message } = text.startsWith('{"error":') ? JSON.parse(text).error : { message: text }
  return Object.assign(new Error(message), { status, code })
}

module.exports = { start }
