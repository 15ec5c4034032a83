import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'
import { formatDuration, parseDuration } from './duration'
import { formatPeriod } from './format'

test('a duration has units, or is seconds', () => {
  const texts = {
    '45': 45,
    '30s': 30,
    ' 10m ': 600,
    '1.1h': 3960,
    '1h30m': 5400,
    '3d': 259200,
    '1d12h': 129600,
  }
  for (const [text, seconds] of Object.entries(texts)) equal(parseDuration(text), seconds, text)
  for (const text of ['', 'd', '-1s', '5 mi', '1w', '1m1h', '1h30']) equal(parseDuration(text), NaN, text)
})

test('a duration can be typed as the console displays it', () => {
  for (const seconds of [0, 45, 120, 1501, 86460, 129600, 86400, 345600]) {
    equal(parseDuration(formatPeriod(seconds)), seconds, formatPeriod(seconds))
  }
})

test('a duration is written in its largest exact unit', () => {
  deepEqual([0, 90, 5400, 345600].map(formatDuration), ['0s', '90s', '90m', '4d'])
})
