import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withLabels } from './labels'

const LABELS = {
  delaySeconds: 'Delivery delay',
  batchSize: 'Batch size',
  for: 'Period',
  'queues:max-delay': 'Extended maximum delay',
  '--upstream-region': 'Region',
  '--force': 'Switch anyway',
}

test('a text names the fields of the form', () => {
  const cases = {
    'delaySeconds must be from 0 to 900.': '“Delivery delay” must be from 0\u00a0s to 15\u00a0min.',
    'BatchSize must be from 1 to 100.': '“Batch size” must be from 1 to 100.',
    'For must be at most 1 hour for a sum.': '“Period” must be at most 1 hour for a sum.',
    'Invalid value in the field for: expected an integer.': 'Invalid value in “Period”: expected an integer.',
    'Invalid parameter: Attributes Reason: BatchSize.': 'Invalid parameter: “Batch size”.',
    'It requires an above threshold of at most 14 days.': 'It requires a threshold of at most 14 days.',
    'The tag queues:max-delay is too long.': '“Extended maximum delay” is too long.',
    'Give one with --upstream-region (in a file, as "region").': 'Give one with “Region”.',
  }
  for (const [text, want] of Object.entries(cases)) assert.equal(withLabels(text, LABELS), want)
})

test('commands, quoted input and other flags stay as they are', () => {
  for (const text of [
    'Run "queues migrate detach --force".',
    'There is no queue "batchSize".',
    'Raise --max-queues.',
    'waitSeconds must be from 0 to 20.',
  ]) {
    assert.equal(withLabels(text, LABELS), text)
  }
})
