// Tests the generated and compiled TypeScript client. The arguments are the URLs of the server and of a simulated later release.

import assert from 'node:assert/strict'
import test from 'node:test'

import { Configuration, DefaultApi, FailureFromJSON } from './index.js'

const api = new DefaultApi(new Configuration({ basePath: process.argv[2] }))
const later = new DefaultApi(new Configuration({ basePath: process.argv[3] }))

// Creates a queue, and returns the parameters that address it.
async function create(name, settings) {
  const { id } = await api.createQueue({ project: 'default', queueInput: { name, ...settings } })
  return { project: 'default', queue: id }
}

const bytesOf = async (blob) => [...new Uint8Array(await blob.arrayBuffer())]

test('message round trip', async () => {
  const queue = await create('orders')
  await api.sendMessages({ ...queue, send: { messages: [{ body: 'héllo', attributes: { from: 'shop' } }] } })

  const [{ body, attributes, receiptHandle, visibleAt }] = (await api.receiveMessages(queue)).messages
  assert.deepEqual([body, attributes], ['héllo', { from: 'shop' }])

  const extended = await api.changeVisibility({ visibility: { receiptHandle, visibilityTimeoutSeconds: 600 } })
  assert.ok(extended.visibleAt > visibleAt, `changeVisibility returned ${extended.visibleAt}, want a time after ${visibleAt}`)

  await api.acknowledgeMessages({ acknowledge: { receiptHandle } })
  assert.equal((await api.getCounts(queue)).inFlight, 0)
})

test('binary round trip', async () => {
  const queue = await create('images')
  await api.sendBytes({ ...queue, body: new Blob([Uint8Array.of(0, 255, 1)]) })

  const handle = (await api.receiveMessages(queue)).messages[0].receiptHandle
  assert.deepEqual(await bytesOf(await api.fetchBody({ queuesReceiptHandle: handle })), [0, 255, 1])
  assert.deepEqual(await bytesOf(await api.fetchBody({ queuesReceiptHandle: handle, range: 'bytes=1-' })), [255, 1])

  const { results } = await api.acknowledgeMessagesInQueue({ ...queue, acknowledge: { receiptHandles: [handle] } })
  assert.equal(results[0].ok, true)
})

test('dead-letter queue', async () => {
  const dead = await create('jobs-dlq')
  const queue = await create('jobs', { redrive: { deadLetterQueue: 'jobs-dlq', maxReceiveCount: 2 } })

  const updated = await api.updateQueue({ ...queue, queueChange: { delaySeconds: 5 } })
  assert.deepEqual([updated.delaySeconds, updated.redrive.maxReceiveCount], [5, 2])
  assert.deepEqual((await api.listDeadLetterSources(dead)).queues.map((source) => source.name), ['jobs'])

  const redrive = await api.startRedrive(dead)
  assert.equal((await api.listRedrives(dead)).redrives[0].id, redrive.id)
})

test('tags', async () => {
  const queue = await create('tagged')
  await api.tagQueue({ ...queue, tags: { tags: { a: '1', b: '2', c: '3' } } })
  assert.deepEqual((await api.untagQueue({ ...queue, key: ['a', 'b'] })).tags, { c: '3' })
})

test('subscription', async () => {
  const queue = await create('pushed')
  assert.equal((await api.createSubscription({ ...queue, subscriptionInput: { endpoint: 'http://127.0.0.1:1/' } })).state, 'active')
  assert.equal((await api.testSubscription(queue)).status, null)
  assert.equal((await api.pauseSubscription(queue)).stateReason, 'manual')
})

test('deleted queue is not found', async () => {
  const queue = await create('deleted')
  await api.deleteQueue(queue)

  const { response } = await api.getQueue(queue).catch((error) => error)
  assert.equal((await response.json()).error.code, 'queue_not_found')
})

test('accepts an unknown value and field', async () => {
  assert.equal((await later.getQueue({ project: 'default', queue: 'orders' })).type, 'new_type')
})

test('accepts an unknown error code', async () => {
  const { results } = await later.acknowledgeMessages({ acknowledge: { receiptHandles: ['handle'] } })
  assert.equal(results[0].error.code, 'new_code')

  const { response } = await later.deleteQueue({ project: 'default', queue: 'orders' }).catch((error) => error)
  assert.equal(FailureFromJSON(await response.json()).error.code, 'new_code')
})
