import { equal } from 'node:assert/strict'
import { test } from 'node:test'
import { spliceEdit } from './splice'

const cases: [name: string, original: string, edited: string, caret: number, want: string][] = [
  ['no change', 'a\r\nb\rc\n', 'a\nb\nc\n', 0, 'a\r\nb\rc\n'],
  ['a replaced word', 'a\r\neuro\r\nb\r', 'a\nEUR\nb\n', 5, 'a\r\nEUR\r\nb\r'],
  ['text before a line break', 'a\r\nb', 'ax\nb', 2, 'ax\r\nb'],
  ['text after a line break', 'a\r\nb', 'a\nxb', 3, 'a\r\nxb'],
  ['a deleted CRLF', 'a\r\nb\r\nc', 'ab\nc', 1, 'ab\r\nc'],
  ['the first of two line breaks deleted', 'a\n\r\nb', 'a\nb', 1, 'a\r\nb'],
  ['the second of two line breaks deleted', 'a\n\r\nb', 'a\nb', 2, 'a\nb'],
  ['a new line after a lone CR', 'a\rb', 'a\n\nb', 3, 'a\r\n\nb'],
  ['everything replaced', 'a\r\nb', 'x', 1, 'x'],
  ['half of an emoji in common', '\r\n😀', '\n😁', 3, '\r\n😁'],
]

for (const [name, original, edited, caret, want] of cases) {
  test(`an edit keeps the other line endings: ${name}`, () =>
    equal(spliceEdit(original, edited, caret), want))
}
