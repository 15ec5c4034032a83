// Starts a Queues server for a test. Copy this file, and queues.d.cts if you want types.
// It works with import and require, and needs no package. "queues help test-controls" explains the calls.
//
//   const queues = await start()
//   const client = new SQSClient(queues.config)
//   await queues.stop()
'use strict'

const { spawn, spawnSync } = require('node:child_process')
const { existsSync } = require('node:fs')
const http = require('node:http')
const path = require('node:path')
const { createInterface } = require('node:readline')
const { clearTimeout, setTimeout } = require('node:timers')
const { inspect } = require('node:util')

const FLAGS = ['--listen=127.0.0.1:0', '--admin=127.0.0.1:0', '--log-format=json', '--stop-with-stdin']
const START_TIMEOUT_MS = 60_000
const LOG_LINES = 200
// Jest and Vitest abort a test after 5 seconds. A wait must fail sooner, or its explanation is lost.
const WAIT_TIMEOUT = '3s'

// The global agent may have a proxy, and its open connections would outlive a test.
const agent = new http.Agent()

async function start(options = {}) {
  const { args = [], binary, token, ...unknown } = requireObject('the argument of start', options)
  const [name] = Object.keys(unknown)
  if (name) throw new TypeError(`start has no option ${name}. It takes args, binary and token.`)

  const server = new ServerProcess(findBinary(binary), args)
  try {
    return new Queues(server, await server.serving(), token)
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

/**
 * Returns this process's variables without the settings of Queues, which may select real data or another server.
 * @returns {Record<string, string | undefined>}
 */
function inheritedVariables() {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^QUEUES_/i.test(name)))
}

// The server exits when its standard input closes, so it never outlives this process.
class ServerProcess {
  #binary
  #child
  #lines
  #closed
  #tail = []

  constructor(binary, args) {
    this.#binary = binary
    // The server rejects repeated flags, so omit the defaults that args override.
    const given = args.map((arg) => String(arg).split('=')[0])
    const defaults = FLAGS.filter((flag) => !given.includes(flag.split('=')[0]))
    this.#child = spawn(binary, ['dev', ...defaults, ...args], {
      env: { ...inheritedVariables(), AWS_REGION: 'us-east-1' }, // the same on every machine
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

  /**
   * Returns the variables of "queues env", which hide the user's AWS credentials. They do that even if the command
   * fails, as it does after the server has stopped.
   * @param {string} admin
   * @param {string} region
   * @returns {Record<string, string>}
   */
  clientVariables(admin, region) {
    const args = ['env', '--json', `--server=${admin}`, `--region=${region}`]
    const { stdout, stderr, error } = spawnSync(this.#binary, args, { env: inheritedVariables(), encoding: 'utf8', windowsHide: true })
    if (!stdout) throw new Error(`queues env failed: ${error?.message ?? stderr}`)

    const variables = JSON.parse(stdout)
    delete variables.AWS_ENDPOINT_URL // a test may have its own emulator for the other services
    return variables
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
  #token
  #hasFaults = false

  constructor(server, { endpoint, admin, account, region }, token) {
    this.#server = server
    this.#token = token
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
      ...this.#server.clientVariables(this.adminUrl, this.region),
      AWS_ENDPOINT_URL_SQS: this.endpoint,
      AWS_ENDPOINT_URL_SNS: this.endpoint,
      AWS_REGION: this.region,
      AWS_DEFAULT_REGION: this.region,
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
    const authorization = this.#token ? { Authorization: `Bearer ${this.#token}` } : {}
    return request(method, this.adminUrl + route, body, { 'Content-Type': 'application/json', ...authorization })
  }

  async now() {
    const clock = await this.call('GET', '/test/clock')
    return new Date(clock.now)
  }

  async advance(duration, ...extra) {
    rejectExtra('advance', extra)
    return this.call('POST', '/test/clock', keepUnset({ advance: duration }))
  }

  freeze() {
    return this.call('POST', '/test/clock', { freeze: true })
  }

  unfreeze() {
    return this.call('POST', '/test/clock', { freeze: false })
  }

  async runClock(...args) {
    return this.call('POST', '/test/clock/run', keepUnset(withTimeout(optionsOf('runClock', args))))
  }

  async reset(...args) {
    return this.call('POST', '/test/reset', keepUnset(optionsOf('reset', args)))
  }

  async inject(fault, ...args) {
    const kind = typeof fault === 'string' ? { fault } : requireObject('a fault that is not a name', fault)
    const added = await this.call('POST', '/test/faults', keepUnset({ ...kind, ...optionsOf('inject', args) }))
    this.#hasFaults = true
    return added
  }

  async clearFaults(...extra) {
    rejectExtra('clearFaults', extra)
    return this.call('DELETE', '/test/faults')
  }

  async wait(queue, ...args) {
    return this.#queryQueue(queue, 'wait', withTimeout(optionsOf('wait', args)))
  }

  async waitEmpty(queue, ...args) {
    return this.wait(queue, { visible: 0, inFlight: 0, delayed: 0, ...optionsOf('waitEmpty', args) })
  }

  async waitForMessages(queue, ...args) {
    const match = withTimeout(optionsOf('waitForMessages', args))
    if (isObject(match.attribute)) {
      match.attribute = Object.entries(match.attribute).map(([name, value]) => `${name}=${textOf(`attribute ${name}`, value)}`)
    }
    const found = await this.#queryQueue(queue, 'messages/wait', match)
    return found.messages
  }

  async history(queue, ...args) {
    return this.#queryQueue(queue, 'history', optionsOf('history', args))
  }

  async stop() {
    const hasFaults = this.#hasFaults
    this.#hasFaults = false
    try {
      if (hasFaults) await this.call('POST', '/test/faults/verify')
    } finally {
      await this.#server.stop()
    }
  }

  [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    return this.stop()
  }

  #queryQueue(queue, route, parameters) {
    const query = new URLSearchParams()
    for (const [name, given] of Object.entries(parameters)) {
      const values = Array.isArray(given) && given.length > 0 ? given : [given]
      for (const value of values) query.append(name, textOf(name, value))
    }
    return this.call('GET', `/test/queues/${encodeURIComponent(textOf('queue', queue))}/${route}?${query}`)
  }
}

function withTimeout(options) {
  return { ...options, timeout: options.timeout ?? WAIT_TIMEOUT }
}

// The functions below reject what spreading, JSON or a query string would drop or garble. A wait without its filter
// would pass for any message.

/**
 * Reports whether a value is an ordinary object, unlike an array, a RegExp, a Map or a Promise.
 * @param {unknown} value
 * @returns {value is Record<string, unknown>}
 */
function isObject(value) {
  return Object.prototype.toString.call(value) === '[object Object]'
}

/**
 * @param {string} name
 * @param {unknown} value
 * @returns {Record<string, any>}
 */
function requireObject(name, value) {
  if (!isObject(value)) throw new TypeError(`${name} must be an object, but got ${inspect(value)}`)
  return value
}

/**
 * @param {string} method
 * @param {unknown[]} extra
 * @returns {void}
 */
function rejectExtra(method, extra) {
  if (extra.length > 0) throw new TypeError(`${method} cannot use the extra argument ${inspect(extra[0])}`)
}

/**
 * Returns the options from the last arguments of a method.
 * @param {string} method
 * @param {unknown[]} args
 * @returns {Record<string, any>}
 */
function optionsOf(method, [options = {}, ...extra]) {
  rejectExtra(method, extra)
  return requireObject(`the options of ${method}`, options)
}

/**
 * @param {string} name
 * @param {unknown} value
 * @returns {string}
 */
function textOf(name, value) {
  if (typeof value === 'string' || typeof value === 'bigint' || Number.isFinite(value)) return String(value)
  throw new TypeError(`${name} must be a string or a number, but got ${inspect(value)}`)
}

/**
 * Returns the fields of a request, with null for each value that JSON would drop. The server rejects null.
 * @param {Record<string, unknown>} fields
 * @returns {Record<string, unknown>}
 */
function keepUnset(fields) {
  return JSON.parse(JSON.stringify(fields, (_, value) => (['undefined', 'function', 'symbol'].includes(typeof value) ? null : value)))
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
