// Plays an editor: node editor.mjs LANGUAGE_SERVER FOLDER_OF_THE_SCHEMA.
// The server must mark exactly the lines that the parser's test expects.
import assert from 'node:assert/strict'
import { fork } from 'node:child_process'
import { on } from 'node:events'
import { readFileSync } from 'node:fs'

const [program, folder] = process.argv.slice(2)
const server = fork(program, ['--node-ipc'])
process.on('exit', () => server.kill())
const inbox = on(server, 'message', { signal: AbortSignal.timeout(60_000) })
const send = message => server.send({ jsonrpc: '2.0', ...message })
const settings = { yaml: { validate: true, completion: true, schemaStore: { enable: false } } }

async function until(wanted) {
  for (;;) {
    const [m] = (await inbox.next()).value
    if (m.method && 'id' in m) send({ id: m.id, result: m.params?.items?.map(item => settings[item.section] ?? {}) ?? null })
    else if (wanted(m)) return m.result ?? m.params
  }
}

function ask(method, params) {
  send({ id: method, method, params })
  return until(m => m.id === method)
}

function open(name, content) {
  const uri = `file://${folder}/${name}`
  const text = '# yaml-language-server: $schema=queues.schema.json\n' + content
  send({ method: 'textDocument/didOpen', params: { textDocument: { uri, languageId: 'yaml', version: 1, text } } })
  return until(m => m.method === 'textDocument/publishDiagnostics' && m.params.uri === uri)
}

await ask('initialize', { processId: process.pid, rootUri: `file://${folder}`, capabilities: { workspace: { configuration: true } } })
send({ method: 'initialized', params: {} })

for (const name of ['wrong.yaml', 'full.yaml']) {
  const content = readFileSync(new URL(name, import.meta.url), 'utf8')
  const want = content.split('\n').flatMap((line, i) => (/ # \d/.test(line) ? [i + 1] : []))
  const { diagnostics } = await open(name, content)
  const report = diagnostics.map(d => `${name}:${d.range.start.line}: ${d.message}`).join('\n')
  assert.deepEqual(new Set(diagnostics.map(d => d.range.start.line)), new Set(want), `want lines ${want}, got\n${report}`)
  console.log(`${name}: ${want.length} lines marked, as expected`)
}

const { uri } = await open('new.yaml', 'queues:\n  jobs:\n    attributes:\n      Vis')
const { items } = await ask('textDocument/completion', { textDocument: { uri }, position: { line: 4, character: 9 } })
assert.ok(items.some(item => item.label === 'VisibilityTimeout'))
console.log('attributes are completed')
process.exit()
