import type { Line } from './lines'

export type Bytes = Uint8Array<ArrayBuffer>

export const encode = (text: string): Bytes => new TextEncoder().encode(text)

/** Decodes padded base64, ignoring line breaks. Returns undefined if the text is invalid. */
export function fromBase64(text: string): Bytes | undefined {
  const joined = text.replace(/\r?\n/g, '')
  if (joined.length % 4 || !/^[A-Za-z0-9+/]+={0,2}$/.test(joined)) return
  return Uint8Array.from(atob(joined), character => character.charCodeAt(0))
}

const FILE_TYPES = [
  { magic: '\x89PNG', name: 'PNG image' },
  { magic: '\xff\xd8\xff', name: 'JPEG image' },
  { magic: 'GIF8', name: 'GIF image' },
  { magic: '%PDF', name: 'PDF document' },
  { magic: '\x1f\x8b', name: 'gzip data' },
  { magic: '\x28\xb5\x2f\xfd', name: 'Zstandard data' },
  { magic: 'PK\x03\x04', name: 'ZIP archive' },
  { magic: 'Obj\x01', name: 'Avro file' },
]

/** Identifies a common file format by its magic number. Returns undefined if the format is unknown. */
export function fileType(bytes: Bytes) {
  const start = String.fromCharCode(...bytes.subarray(0, 4))
  return FILE_TYPES.find(type => start.startsWith(type.magic))
}

const hex = (bytes: number[]) =>
  bytes
    .map(byte => byte.toString(16).padStart(2, '0'))
    .join(' ')
    .padEnd(23)

/** Formats a hex dump with 16 bytes per line. */
export function hexLines(bytes: Bytes): Line[] {
  const lines: Line[] = []
  for (let at = 0; at < bytes.length; at += 16) {
    const row = [...bytes.subarray(at, at + 16)]
    lines.push([
      { text: at.toString(16).padStart(5, '0'), tone: 'soft' },
      { text: `  ${hex(row.slice(0, 8))}  ${hex(row.slice(8))}  ` },
      { text: String.fromCharCode(...row).replace(/[^ -~]/g, '.'), tone: 'soft' },
    ])
  }
  return lines
}
