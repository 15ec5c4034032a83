// Loads a file of saved messages. The server parses and checks it. The console only cuts it into parts, so that it
// can show progress, stop between two parts, and say where to continue.

import { ApiError, buildURL, type Schema } from '../api/client'
import { pluralize } from '../text/format'
import { upload } from './sending'

const PART_BYTES = 128 * 1024
/** Matches the start of a text up to its last line break between two top-level objects. */
const WHOLE_OBJECTS = /^[^]*\}[ \t\r]*\n(?=\s*\{)/

export interface LoadOptions {
  queue: string
  merge: boolean
  force?: boolean
  groupId?: string
  skip: number
}

/** Returns a file as UTF-8, in which line breaks can be found byte by byte. */
async function inUTF8(file: Blob): Promise<Blob> {
  const mark = new Uint8Array(await file.slice(0, 2).arrayBuffer()).join()
  const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[mark]
  if (!encoding) return file
  const text = file.stream().pipeThrough(new TextDecoderStream(encoding))
  return new Response(text.pipeThrough(new TextEncoderStream())).blob()
}

/** Returns where the part that begins at start ends. A long line makes its part as long as it needs. */
async function endOfPart(file: Blob, start: number): Promise<number> {
  for (let at = start; at + PART_BYTES < file.size; at += PART_BYTES) {
    // In Latin-1, each byte is one character.
    const text = new TextDecoder('latin1').decode(await file.slice(at, at + PART_BYTES).arrayBuffer())
    const whole = WHOLE_OBJECTS.exec(text)
    if (whole) return at + whole[0].length
  }
  return file.size
}

/** One pass over a file, which either checks or sends its messages. Its counts stay valid after an error. */
export class Pass {
  /** The messages that were sent, skipped or unreadable. */
  done = 0
  sent = 0
  queues = new Set<string>()
  unreadable: number[] = []
  isComplete = false
  /** The value of done after each part. */
  partEnds: number[] = []

  constructor(
    readonly options: LoadOptions,
    readonly dryRun: boolean,
  ) {}

  /** The number of messages to skip in order to continue. */
  get next() {
    return Math.max(this.done, this.options.skip)
  }

  get summary() {
    const [first] = this.queues
    const target = this.queues.size === 1 ? first : pluralize(this.queues.size, 'queue')
    return this.sent ? `Sent ${pluralize(this.sent, 'message')} to ${target}.` : 'Nothing was sent.'
  }

  /** Posts the file's parts. The signal lets a short part finish, so that the counts are exact. */
  async run(original: Blob, signal: AbortSignal, progress: (fraction: number) => void) {
    const file = await inUTF8(original)
    for (let start = 0, firstLine = 1; start < file.size;) {
      progress(start / file.size)
      const end = await endOfPart(file, start)
      if (signal.aborted) return

      const query = { ...this.options, skip: this.next - this.done, firstLine, dryRun: this.dryRun }
      try {
        const loaded = await upload<Schema['Loaded']>(buildURL('/api/load', { query }), {
          body: file.slice(start, end),
          signal: end - start > 2 * PART_BYTES ? signal : undefined,
        })
        this.add(loaded)
        this.partEnds.push(this.done)
        firstLine = loaded.nextLine
      } catch (error) {
        if (error instanceof ApiError && error.details?.loaded) this.add(error.details.loaded)
        throw error
      }
      start = end
    }
    this.isComplete = true
  }

  private add(loaded: Schema['Loaded']) {
    this.done += loaded.done
    this.sent += loaded.messages.length
    for (const name of Object.keys(loaded.queues)) this.queues.add(name)
    for (const line of loaded.unreadable) this.unreadable.push(line)
  }
}
