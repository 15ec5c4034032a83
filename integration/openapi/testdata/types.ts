// TypeScript checks enums only when it compiles, so this file compiles only if error codes are open.

import type { Failure } from './index'

export const failure: Failure = { error: { code: 'new_code', message: 'It failed.' } }
