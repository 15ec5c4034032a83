// Copy cmd/queues/queuestest/node/queues.cjs beside this file. With queues on the PATH, run: node queues.test.mjs
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { start } from './queues.cjs'

test('an order comes back after a lost delete', async t => {
  const queues = await start()
  t.after(() => queues.stop())
  const { QueueUrl } = await queues.sqs('CreateQueue', { QueueName: 'orders' })
  await queues.sqs('SendMessage', { QueueUrl, MessageBody: 'order 1' })

  // This stands in for your code, whose client is `new SQSClient(queues.config)`.
  async function consume() {
    const { Messages } = await queues.sqs('ReceiveMessage', { QueueUrl })
    await queues.sqs('DeleteMessage', { QueueUrl, ReceiptHandle: Messages[0].ReceiptHandle })
  }

  await queues.inject('lost_delete', { queue: 'orders', count: 1 })
  await consume()
  await queues.advance('31s')
  await consume()

  const counts = await queues.waitEmpty('orders')
  assert.equal(counts.received, 2)
})
