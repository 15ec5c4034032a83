import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { readingsOf } from './localTime'

test('a local time has two readings only if it occurs twice or never', () => {
  const zone = process.env.TZ
  process.env.TZ = 'America/New_York'
  const texts = ['', '2026-11-01T00:59:59', '2026-11-01T01:10', '2026-11-01T02:00', '2026-03-08T02:30']
  const got = texts.map(text => readingsOf(text).map(({ at, zone }) => `${at.slice(11, 19)} ${zone}`))
  process.env.TZ = zone

  deepEqual(got, [
    [],
    ['04:59:59 UTC-04:00'],
    ['05:10:00 UTC-04:00', '06:10:00 UTC-05:00'],
    ['07:00:00 UTC-05:00'],
    ['07:30:00 UTC-05:00', '06:30:00 UTC-04:00'],
  ])
})
