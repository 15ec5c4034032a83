import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { SQS } from '@aws-sdk/client-sqs'
import { start } from './queues.cjs'

// The settings of a developer's shell.
Object.assign(process.env, {
  QUEUES_STORE: 'postgres://production.invalid',
  QUEUES_LOG_LEVEL: 'error',
  HTTP_PROXY: 'http://127.0.0.1:1',
  http_proxy: 'http://127.0.0.1:1',
  no_proxy: 'example.com',
})

const node = (script, env) => promisify(execFile)(process.execPath, ['-e', script], { env: { ...process.env, ...env } })

test('every call', async t => {
  const queues = await start({ args: ['--region', 'eu-west-1', '--account', '111122223333'] })
  t.after(() => queues.stop())
  const sqs = new SQS(queues.config)
  const { QueueUrl } = await sqs.createQueue({ QueueName: 'orders' })
  assert.equal(QueueUrl, `${queues.endpoint}/111122223333/orders`)

  await queues.freeze()
  const begun = await queues.now()
  await queues.inject({ fault: 'late', delay: '1m' })
  await sqs.sendMessage({ QueueUrl, MessageBody: 'salt & pepper' })
  await queues.clearFaults()
  await queues.advance('20s')
  const { moved } = await queues.runClock({ queue: 'orders', until: { visible: 1 }, timeout: '1m' })
  assert.equal(moved, '40s')
  assert.equal((await queues.now()) - begun, 60_000)
  assert.equal((await queues.unfreeze()).frozen, false)

  await node(`new (require('@aws-sdk/client-sqs').SQS)().sendMessage({ QueueUrl: 'orders', MessageBody: 'child' })`, queues.env)
  assert.equal(queues.env.no_proxy, '127.0.0.1,example.com')
  await queues.wait('orders', { visible: 2 })
  const [message] = await queues.waitForMessages('orders', { body: ['salt &', 'pepper'] })
  assert.equal(message.body, 'salt & pepper')
  assert.equal((await queues.history('orders', { limit: 1 })).events.length, 1)

  await assert.rejects(queues.waitEmpty('orders', { timeout: '0s' }), { status: 417, code: 'timeout', message: /^Waited 0s.*Saw visible=2/ })
  await assert.rejects(queues.reset({ queue: undefined }), { status: 400 })
  await queues.reset({ queue: 'orders' })
  await queues.waitEmpty('orders')
  await queues.reset()
  await assert.rejects(queues.sqs('GetQueueUrl', { QueueName: 'orders' }), /QueueDoesNotExist/)
})

test('the log is read to its end, and a stop removes the data', async () => {
  const queues = await start({ args: ['--log-level', 'debug'] })
  const { data } = JSON.parse(queues.log.split('\n').find(line => line.includes('"serving"')))
  assert.ok(existsSync(data))
  for (let i = 0; i < 500; i++) await queues.sqs('ListQueues') // more than a pipe holds
  await queues[Symbol.asyncDispose]()
  assert.equal(existsSync(data), false)
  assert.equal(queues.log.split('\n').length, 200)
  assert.match(queues.log, /"msg":"stopping"/)
  await queues.stop()
})

test("a failed start shows the server's error", async () => {
  await assert.rejects(start({ args: ['--config', 'none.yaml'] }), /none\.yaml: no such file/)
  await assert.rejects(start({ binary: './none' }), /ENOENT.*QUEUES_TEST_BINARY/)
})

test('a forgotten stop does not hang', () => node(`require('./queues.cjs').start()`))

test("the binary is the option, the variable, or the package's own", async t => {
  const folder = resolve(mkdtempSync('package-'))
  mkdirSync(`${folder}/bin`)
  copyFileSync('queues.cjs', `${folder}/queues.cjs`)
  writeFileSync(`${folder}/queues-binary.cjs`, 'module.exports = () => `${__dirname}/bin/queues`')
  for (const name of ['queues', 'variable', 'option']) {
    writeFileSync(`${folder}/bin/${name}`, `#!/bin/sh\necho I am ${name} >&2`, { mode: 0o755 })
  }
  const packaged = createRequire(import.meta.url)(`${folder}/queues.cjs`)
  await assert.rejects(packaged.start(), /I am queues/)
  process.env.QUEUES_TEST_BINARY = `${folder}/bin/variable`
  t.after(() => delete process.env.QUEUES_TEST_BINARY)
  await assert.rejects(packaged.start(), /I am variable/)
  await assert.rejects(packaged.start({ binary: `${folder}/bin/option` }), /I am option/)
})
