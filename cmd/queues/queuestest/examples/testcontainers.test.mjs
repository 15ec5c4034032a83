// With the image "queues" built, run: npm install testcontainers && node testcontainers.test.mjs
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GenericContainer, Wait } from 'testcontainers'

test('a delayed order arrives', async t => {
  const container = await new GenericContainer('queues')
    .withCommand(['dev', '--insecure'])
    .withExposedPorts(9324, 9325, 4566) // with Podman 4.3, the start times out unless all three are mapped
    .withWaitStrategy(Wait.forHttp('/health/ready', 9325))
    .start()
  t.after(() => container.stop())
  const [endpoint, admin] = [9324, 9325].map(port => `http://${container.getHost()}:${container.getMappedPort(port)}`)

  const post = async (url, body, headers) => (await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })).json()
  const sqs = (action, body) =>
    post(endpoint, body, { 'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': `AmazonSQS.${action}` })

  const { QueueUrl } = await sqs('CreateQueue', { QueueName: 'orders' })
  assert.ok(QueueUrl.startsWith(endpoint))
  await sqs('SendMessage', { QueueUrl, MessageBody: 'order 1', DelaySeconds: 900 })
  await post(`${admin}/test/clock`, { advance: '15m' })
  const { Messages } = await sqs('ReceiveMessage', { QueueUrl })
  assert.equal(Messages[0].Body, 'order 1')
})
