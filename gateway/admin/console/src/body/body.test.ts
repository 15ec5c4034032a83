import { deepEqual, equal, ok } from 'node:assert/strict'
import { test } from 'node:test'
import { arrangeFields, fieldsOf, rankFields, commonFields, shortenUUIDs } from './fields'
import { indentJSON } from './json'
import { truncateLines, plainLines, rowsOf, textOf } from './lines'
import { formatBody } from './pretty'

const shown = (body: string) => textOf(formatBody(body).lines).split('\n')

test('JSON keeps its numbers, order and repeated keys', () => {
  deepEqual(shown('{"2":12345678901234567890,"1":[1.10,-0,1E400],"1":"\\u00e9\\",","e":{}}'), [
    '{',
    '  "2": 12345678901234567890,',
    '  "1": [',
    '    1.10,',
    '    -0,',
    '    1E400',
    '  ],',
    '  "1": "é\\",",',
    '  "e": {}',
    '}',
  ])
})

test('JSON decodes only the escapes of visible characters', () => {
  deepEqual(shown('"\\u00c4 \\ud83d\\ude00"'), ['"Ä 😀"'])
  const kept = '"\\\\u00c4 \\u0022 \\u202e \\u00a0 \\ud83d \\n"'
  deepEqual(shown(kept), [kept])
})

test('XML is indented, and its entities are not expanded', () => {
  deepEqual(shown('<?xml version="1.0"?><a x="1>2"><b> &x; </b><c/><![CDATA[<d>]]></a>'), [
    '<?xml version="1.0"?>',
    '<a x="1>2">',
    '  <b> &x; </b>',
    '  <c/>',
    '  <![CDATA[<d>]]>',
    '</a>',
  ])
})

test('other bodies are shown unchanged', () => {
  for (const body of [
    'test',
    'password',
    '5a94e38ca94bcebaea061b1920976253',
    '{"a":',
    '<a></b>',
    '<a>',
    '</>',
    ' x ',
  ]) {
    deepEqual([formatBody(body).kind, shown(body)], ['text', [body]])
  }
})

test('malicious bodies produce bounded output', () => {
  const n = 20_000
  for (const body of [
    '['.repeat(n) + ']'.repeat(n),
    '<a>'.repeat(n) + '</a>'.repeat(n),
    '<!-- >'.repeat(n),
    `<${'a'.repeat(10 * n)}>`,
    `"${'\\n'.repeat(5 * n)}"`,
  ]) {
    ok(textOf(formatBody(body).lines).length < 100 * body.length)
  }
  equal(textOf(truncateLines(plainLines('abc\ndefgh\ni'), 7)), 'abc\nde')
})

test('fields are extracted from a body truncated at any position', () => {
  const body = '{"a":{"b":1.50},"c":["x",2],"__proto__":"long"}'
  deepEqual([...fieldsOf(body)].join(' '), 'a.b,1.50 c.0,x c.1,2 __proto__,long')
  equal(fieldsOf(body.slice(0, -4)).get('__proto__'), 'lo…')
  equal(fieldsOf('{"n":12').get('n'), '12…')
  for (let end = 0; end < body.length; end++) {
    for (const path of fieldsOf(body.slice(0, end)).keys()) ok(fieldsOf(body).has(path), path)
  }
})

test('fields that differ come first, and common fields are omitted', () => {
  const list = [1, 2, 3].map(id => fieldsOf(JSON.stringify({ same: 'x', odd: id % 2, id })))
  deepEqual([...commonFields(list)], [['same', 'x']])
  equal(arrangeFields(list[1]!, rankFields(list), commonFields(list)).join(' '), 'id,2 odd,0')
  equal(commonFields([...list, fieldsOf('text')]).size, 0)
})

test('indenting a draft changes only white space', () => {
  equal(indentJSON('["[1]",1.0]'), '[\n  "[1]",\n  1.0\n]')
  equal(indentJSON('[1,'), '[1,')
})

test('a very long line is split into rows at character boundaries', () => {
  const long = `a${'😀'.repeat(5000)}`
  const rows = rowsOf(plainLines(`${long}\nb`))
  deepEqual([rows.length, rows.flatMap(row => row.number ?? [])], [71, [1, 2]])
  equal(Buffer.concat(rows.map(row => Buffer.from(textOf([row.spans])))).toString(), `${long}b`)
})

test('a summary abbreviates UUIDs, and nothing else', () => {
  equal(shortenUUIDs('5a94e38c-a94b-4eba-a061-b19209762530 paid'), '5a94e38c…2530 paid')
  equal(shortenUUIDs('5a94e38ca94bcebaea061b1920976253'), '5a94e38ca94bcebaea061b1920976253')
})
