// Helpers for editing the attributes, tags and policies of both queues and topics.

import { action, type Action } from '../api/action'
import type { Schema } from '../api/client'

export type Resource = Schema['QueueDetail'] | Schema['TopicDetail']
export type StringMap = Record<string, string>

export const isQueue = (resource: Resource) => 'settings' in resource

/** The edit of a resource. The server refuses it if a field that it changes differs from the shown resource. */
export function editResource(resource: Resource, change: Schema['TopicUpdate']): Action<unknown> {
  const { name, resourceId, attributes, tags } = resource
  const body = { ...change, was: { attributes, tags } }
  if (isQueue(resource)) return action('patch', '/api/queues/{name}', { name, resourceId, body })
  return action('patch', '/api/topics/{topic}', { topic: name, resourceId, body })
}

/**
 * Returns the entries of `after` that differ from `before`, treating empty strings as missing values.
 * Sending only these entries preserves concurrent changes to the other entries.
 */
export function changedEntries<T extends object>(before: T, after: T): T {
  const differs = ([key, value]: [string, unknown]) =>
    JSON.stringify(value ?? '') !== JSON.stringify(before[key as keyof T] ?? '')
  return Object.fromEntries(Object.entries(after).filter(differs)) as T
}
