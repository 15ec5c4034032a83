const { start } = require('./queues.cjs')

test('require works, under fake timers and without a stop', async () => {
  jest.useFakeTimers()
  const queues = await start()
  await queues.sqs('CreateQueue', { QueueName: 'orders' })
  expect(await queues.waitEmpty('orders')).toMatchObject({ sent: 0 })
}, 60_000)
