// With queues on the PATH, run: node queues.test.mjs
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { test } from 'node:test'

// Starts a server on free ports that stops with the test. Give `endpoint` to your SQSClient.
async function startQueues(t) {
  const server = spawn('queues', 'dev --listen 127.0.0.1:0 --admin 127.0.0.1:0 --log-format json'.split(' '))
  t.after(() => server.kill())
  for await (const line of createInterface(server.stderr)) {
    if (line.includes('"msg":"serving"')) {
      const { endpoint, admin } = JSON.parse(line)
      return {
        endpoint,
        sqs: (action, body) =>
          call(endpoint, body, { 'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': `AmazonSQS.${action}` }),
        bench: (path, body) => call(`http://${admin}/test/${path}`, body),
      }
    }
    t.diagnostic(line)
  }
  assert.fail('queues did not start')
}

async function call(url, body, headers) {
  const answer = await fetch(url, body && { method: 'POST', headers, body: JSON.stringify(body) })
  const text = await answer.text()
  assert.ok(answer.ok, text)
  return JSON.parse(text || '{}')
}

test('an order comes back after a lost delete', async t => {
  const { sqs, bench } = await startQueues(t)
  const { QueueUrl } = await sqs('CreateQueue', { QueueName: 'orders' })
  await sqs('SendMessage', { QueueUrl, MessageBody: 'order 1' })

  async function consume() {
    const { Messages } = await sqs('ReceiveMessage', { QueueUrl })
    await sqs('DeleteMessage', { QueueUrl, ReceiptHandle: Messages[0].ReceiptHandle })
  }

  await bench('faults', { fault: 'lost_delete', queue: 'orders', count: 1 })
  await consume()
  await bench('clock', { advance: '31s' })
  await consume()

  await bench('queues/orders/wait?visible=0&inFlight=0')
  assert.equal((await bench('queues/orders/history')).received, 2)
})
