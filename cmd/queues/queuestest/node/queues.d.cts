/// <reference lib="esnext.disposable" />

/** Starts `queues dev` on free ports. If startup fails, the error includes the server's log. */
export function start(options?: StartOptions): Promise<Queues>

export interface StartOptions {
  /** Additional flags, such as `['--config', 'queues.yaml']`. QUEUES_* environment variables are ignored. */
  args?: string[]
  /** The server binary. Defaults to QUEUES_TEST_BINARY, then this package's binary, then `queues` on the PATH. */
  binary?: string
  /** The token for calls to the admin port, which a server with access keys requires. The test controls need the role operator. */
  token?: string
}

/** A string such as `500ms`, `31s` or `4d`. */
export type Duration = string

/**
 * A running server. A failed call rejects with an Error that has the server's message, `status` and `code`.
 * An option that is undefined or empty is an error, except for an undefined `timeout`.
 */
export interface Queues extends AsyncDisposable {
  readonly endpoint: string
  /** Serves the console and the routes under /test/. */
  readonly adminUrl: string
  readonly account: string
  readonly region: string
  /** For `new SQSClient(queues.config)`. */
  readonly config: { endpoint: string; region: string; credentials: { accessKeyId: string; secretAccessKey: string } }
  /**
   * The variables that point SQS and SNS clients at this server, and hide your AWS credentials. Add them to
   * `process.env` or to a child process's environment.
   */
  readonly env: Record<string, string>
  /** The last 200 lines of the server's log. */
  readonly log: string

  /** Calls an SQS action without an SDK. */
  sqs(action: string, input?: object): Promise<any>
  /** Calls any route of the admin port, such as `call('GET', '/test/faults')`. */
  call(method: string, route: string, body?: object): Promise<any>

  now(): Promise<Date>
  /** Advances the clock in one step. It does not wait for polling consumers. */
  advance(duration: Duration): Promise<Clock & { settled: boolean }>
  freeze(): Promise<Clock>
  unfreeze(): Promise<Clock>
  /** Advances the clock in steps, and lets consumers process messages between steps. */
  runClock(options?: RunOptions): Promise<Clock & { moved: Duration }>

  /** Deletes all queues or those of a namespace. With `queue` or `keepQueues` it empties them. */
  reset(scope?: Namespace & { queue?: string; keepQueues?: boolean }): Promise<unknown>
  inject(fault: string, rule?: Omit<Fault, 'fault'>): Promise<{ faults: (Fault & { id: number })[] }>
  inject(fault: Fault): Promise<{ faults: (Fault & { id: number })[] }>
  clearFaults(): Promise<unknown>

  /** Waits until a queue has the given counts. In every method, `queue` is a name, URL or ARN. */
  wait(queue: string, counts: Partial<Counts> & WaitOptions): Promise<Counts>
  waitEmpty(queue: string, options?: Partial<Counts> & WaitOptions): Promise<Counts>
  /** Waits for matching messages without receiving them. It also finds messages that were already deleted. */
  waitForMessages(queue: string, match?: Match & WaitOptions): Promise<Message[]>
  history(queue: string, options?: Namespace & { event?: HistoryEvent['event']; limit?: number }): Promise<History>

  /** Resolves when the server has exited and removed its temporary data. It then rejects if a fault has matched no call. */
  stop(): Promise<void>
}

export interface Namespace {
  account?: string
  region?: string
}

export interface WaitOptions extends Namespace {
  /** Wall time, 3s by default. Keep it below your test runner's timeout. */
  timeout?: Duration
}

export interface RunOptions extends WaitOptions {
  /** The queue that `until` applies to. Without it the run ends when all queues are idle. */
  queue?: string
  /** By default the queue must be empty. */
  until?: Partial<Counts>
  /** Advances whenever no queue has changed for this long, instead of waiting for the consumers' next poll. */
  handlerTime?: Duration
  /** The maximum time to advance the clock, 24h by default. */
  limit?: Duration
}

export interface Clock {
  now: string
  ahead: Duration
  frozen: boolean
  waiting: number
}

/** In a condition, `visible`, `inFlight` and `delayed` must match exactly, and the other counts are minimums unless they are 0. */
export interface Counts {
  visible: number
  inFlight: number
  delayed: number
  sent: number
  received: number
  deleted: number
}

export interface Fault extends Namespace {
  /** A name from "queues help test-controls", such as `duplicate`, `lost_delete` or `throttle`. */
  fault: string
  queue?: string
  topic?: string
  /** `Publish`, or an SQS action such as `SendMessage`. */
  action?: string
  rate?: number
  count?: number
  delay?: Duration
  seed?: number
  /** Allows the fault to match no call. Otherwise `stop` rejects for such a fault. */
  optional?: boolean
}

export interface Match {
  /** Substrings that the body must contain. */
  body?: string | string[]
  /** Values by name, or `NAME=VALUE`, or `NAME` for any value. */
  attribute?: Record<string, string | number> | string | string[]
  groupId?: string
  count?: number
}

export interface Message {
  messageId: string
  body: string
  attributes: Record<string, string>
  groupId?: string
  largeBody?: { size: number; sha256: string }
}

export interface HistoryEvent extends Partial<Message> {
  event: 'sent' | 'deduplicated' | 'received' | 'released' | 'deleted'
  at: string
  receiveCount?: number
}

export interface History {
  sent: number
  received: number
  deleted: number
  complete: boolean
  events: HistoryEvent[]
}
