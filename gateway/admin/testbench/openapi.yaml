openapi: 3.0.3
info:
  title: Queues test bench
  version: '1'
  description: |
    Tests control `queues dev` through this API, on its admin port. `queues serve` does not have it.

    - Times are RFC 3339 in UTC with milliseconds. Durations are texts such as `500ms`, `31s` or `4d`.
    - Unknown fields and parameters are rejected, and so are empty values and null. Content-Type is ignored.
    - A later release may add fields to responses, and values to each `x-extensible-enum`, so clients must accept both.
    - With access keys, every call needs a token whose policy allows `queue:Operate`.
security: [{}, {token: []}]
x-errors: &errors
  4XX: {$ref: '#/components/responses/Error'}
  '503': {$ref: '#/components/responses/Error'}

paths:
  /test/openapi.yaml:
    get:
      operationId: getOpenAPI
      summary: This file
      responses:
        '200': {description: The file., content: {application/yaml: {}}}
        <<: *errors

  # Time
  /test/clock:
    get:
      operationId: getClock
      summary: Get the server's clock
      responses: &clock
        '200': {description: The clock., content: {application/json: {schema: {$ref: '#/components/schemas/Clock'}}}}
        <<: *errors
    post:
      operationId: moveClock
      summary: Advance or freeze the clock
      description: An advance returns after all timers that became due have run. All accounts share one clock.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              minProperties: 1
              properties:
                advance: {type: string, example: 31s, description: From 0s to 8760h.}
                freeze: {type: boolean, description: "True stops the clock, false lets it run on. It applies before the advance."}
      responses: *clock
  /test/clock/run:
    post:
      operationId: runClock
      summary: Move the clock step by step, until the queues are idle or a condition holds
      description: |
        The clock waits for consumers between steps. See `queues help test-controls` for the rules.
        A failed run returns 417 with the code `timeout`, `clock_limit` or `expired`, and a message that says what blocked it. The clock is not moved back.
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Run'}}}}
      responses: *clock

  # Faults
  /test/faults:
    get:
      operationId: listFaults
      summary: List the fault rules and their hit counts
      responses:
        '200': {description: "All rules, oldest first.", content: {application/json: {schema: {$ref: '#/components/schemas/Faults'}}}}
        <<: *errors
    post:
      operationId: addFault
      summary: Add a fault rule or the preset bad_day
      description: At most 1,000 rules can be set. They last until they are removed or the server stops.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Fault'}}}
      responses:
        '200': {description: The new rules., content: {application/json: {schema: {$ref: '#/components/schemas/Faults'}}}}
        <<: *errors
    delete:
      operationId: removeFaults
      summary: Remove all rules, or those that name a queue or an account
      parameters:
        - {name: queue, in: query, schema: {type: string}}
        - {name: account, in: query, schema: {type: string}}
      responses:
        '204': {description: The rules are removed.}
        <<: *errors
  /test/faults/verify:
    post:
      operationId: verifyFaults
      summary: Fail if a rule has matched no call
      description: |
        It checks the rules that were added since the last such call, even if they were removed, except optional rules.
        If any has matched no call, the response is 417 with the code `unused_faults`, and names them.
      responses:
        '204': {description: Every rule has matched a call.}
        <<: *errors
  /test/faults/{id}:
    delete:
      operationId: removeFault
      summary: Remove one rule
      parameters:
        - {name: id, in: path, required: true, schema: {type: integer}}
      responses:
        '204': {description: The rule is removed.}
        <<: *errors

  # Waits and history
  /test/queues/{name}/wait:
    parameters: &queue
      - {name: name, in: path, required: true, description: "The queue's name, or its escaped URL or ARN.", schema: {type: string}}
      - {name: account, in: query, description: Defaults to the server's setting., schema: {type: string}}
      - {name: region, in: query, description: Defaults to the server's setting., schema: {type: string}}
    get:
      operationId: waitForCounts
      summary: Wait until a queue has the given message counts
      parameters:
        - &timeout
          name: timeout
          in: query
          description: Wall time, at most 5m. After it the response is 417 with the code `timeout`, and says what was seen instead.
          schema: {type: string, default: 5s}
        - {name: visible, in: query, description: The count must equal this value., schema: {type: integer, minimum: 0}}
        - {name: inFlight, in: query, description: The count must equal this value., schema: {type: integer, minimum: 0}}
        - {name: delayed, in: query, description: The count must equal this value., schema: {type: integer, minimum: 0}}
        - {name: sent, in: query, description: "The count must be at least this value, or exactly 0.", schema: {type: integer, minimum: 0}}
        - {name: received, in: query, description: "The count must be at least this value, or exactly 0.", schema: {type: integer, minimum: 0}}
        - {name: deleted, in: query, description: "The count must be at least this value, or exactly 0.", schema: {type: integer, minimum: 0}}
      responses:
        '200': {description: They hold., content: {application/json: {schema: {$ref: '#/components/schemas/Counts'}}}}
        <<: *errors
  /test/queues/{name}/messages/wait:
    parameters: *queue
    get:
      operationId: waitForMessages
      summary: Wait for matching messages, including consumed ones
      parameters:
        - *timeout
        - {name: body, in: query, description: "A text that the body contains. The content type `bytes` is searched before its encoding in base64.", schema: {type: array, items: {type: string}}}
        - {name: attribute, in: query, description: "NAME=VALUE, or NAME for any value.", schema: {type: array, items: {type: string}}}
        - {name: groupId, in: query, description: The message group., schema: {type: string}}
        - {name: count, in: query, description: How many different messages., schema: {type: integer, minimum: 1, maximum: 1000, default: 1}}
      responses:
        '200': {description: The first that match., content: {application/json: {schema: {$ref: '#/components/schemas/Messages'}}}}
        <<: *errors
  /test/queues/{name}/history:
    parameters: *queue
    get:
      operationId: getHistory
      summary: What was sent, received and deleted since the start or the last reset
      parameters:
        - {name: event, in: query, description: Only events of this kind., schema: {type: string, enum: [sent, deduplicated, received, released, deleted]}}
        - {name: limit, in: query, description: The maximum number of events. The newest are returned., schema: {type: integer, minimum: 0, maximum: 50000, default: 1000}}
      responses:
        '200': {description: Oldest first., content: {application/json: {schema: {$ref: '#/components/schemas/History'}}}}
        <<: *errors
  /test/reset:
    post:
      operationId: reset
      summary: Reset everything, an account, a region or a queue
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Reset'}}}}
      responses:
        '204': {description: Done.}
        <<: *errors
  /test/namespaces:
    post:
      operationId: createNamespace
      summary: Get a random account for one test
      responses:
        '200': {description: The settings for an SDK., content: {application/json: {schema: {$ref: '#/components/schemas/Namespace'}}}}
        <<: *errors

components:
  securitySchemes:
    token: {type: http, scheme: bearer}
  responses:
    Error:
      description: The call has failed.
      content: {application/json: {schema: {$ref: '#/components/schemas/Failure'}}}
  schemas:
    Failure:
      type: object
      required: [error]
      properties:
        error: {$ref: '#/components/schemas/ErrorInfo'}
    ErrorInfo:
      type: object
      required: [code, message]
      properties:
        code: {type: string, description: "A machine-readable code from the Queues API, such as invalid_request or queue_not_found, or from this API, such as timeout or not_embedded."}
        message: {type: string, description: A human-readable message. It may change.}
        requestId: {type: string, description: Identifies the request in the server's log.}

    # Time
    Clock:
      type: object
      required: [now, ahead, frozen, waiting]
      properties:
        now: {type: string, format: date-time}
        ahead: {type: string, description: The distance from the wall clock. A freeze can make it negative.}
        frozen: {type: boolean}
        waiting: {type: integer, description: The number of waiting long polls.}
        settled: {type: boolean, description: "After an advance. False if it stopped waiting for something, such as an endpoint, after 5 seconds."}
        moved: {type: string, description: How far a run has advanced the clock.}
    Run:
      type: object
      additionalProperties: false
      properties:
        queue: {type: string, description: "The queue that `until` applies to. If omitted, the run ends when all queues are empty, except for dead letters without a consumer."}
        account: {type: string, description: The queue's account. Defaults to the server's account.}
        region: {type: string, description: The queue's region. Defaults to the server's region.}
        until:
          type: object
          description: The message counts to reach, as in waitForCounts. By default the queue must be empty.
          additionalProperties: false
          properties:
            visible: {type: integer, minimum: 0}
            inFlight: {type: integer, minimum: 0}
            delayed: {type: integer, minimum: 0}
            sent: {type: integer, minimum: 0}
            received: {type: integer, minimum: 0}
            deleted: {type: integer, minimum: 0}
        handlerTime: {type: string, example: 500ms, description: "Take a step whenever no queue has changed for this wall time, at most 5m. By default a step waits until the consumers poll again."}
        limit: {type: string, default: 24h, description: "The maximum time to advance the clock, up to 8760h."}
        timeout: {type: string, default: 5s, description: "Wall time, at most 5m."}

    # Faults
    Faults:
      type: object
      required: [faults]
      properties:
        faults: {type: array, items: {$ref: '#/components/schemas/Fault'}}
    Fault:
      type: object
      required: [fault]
      properties:
        fault:
          type: string
          description: "`queues help test-controls` describes each."
          x-extensible-enum: [duplicate, late, out_of_order, lost_delete, stale_handle, partial_batch, empty_poll, lost_response, throttle, internal_error, unavailable, latency, bad_day]
        queue: {type: string, description: "A name, URL or ARN, or a prefix followed by `*`. The default is every queue."}
        topic: {type: string, description: "A name or ARN, or a prefix followed by `*`. It limits the rule to calls on that topic."}
        account: {type: string, description: The default is every account.}
        region: {type: string, description: The default is every region.}
        action: {type: string, description: "Publish, or an SQS action such as SendMessage. A batch is the same action as its single form."}
        rate: {type: number, minimum: 0, exclusiveMinimum: true, maximum: 1, description: The probability of a hit. The default is 1.}
        count: {type: integer, minimum: 1, description: The maximum number of hits per queue. The default is no limit.}
        delay: {type: string, description: "For latency (1s), late (5s) and duplicate (0s). At most 15m."}
        seed: {type: integer, format: int64, description: Chooses the random sequence. The default is 0.}
        optional: {type: boolean, description: "True if the rule may match no call. See verifyFaults."}
        id: {type: integer, readOnly: true}
        hits: {type: integer, readOnly: true}

    # Waits and history
    Counts:
      type: object
      required: [visible, inFlight, delayed, sent, received, deleted]
      properties:
        visible: {type: integer}
        inFlight: {type: integer}
        delayed: {type: integer}
        sent: {type: integer}
        received: {type: integer}
        deleted: {type: integer}
    Message:
      type: object
      required: [messageId, body, attributes]
      properties:
        messageId: {type: string}
        body: {type: string, description: Empty if there is a `largeBody`.}
        largeBody: {type: object, description: The body is binary or over 1 MiB., required: [size, sha256], properties: {size: {type: integer}, sha256: {type: string}}}
        attributes: {type: object, additionalProperties: {type: string}, description: Binary values are in base64.}
        contentType: {type: string, x-extensible-enum: [text, json, bytes], description: "With `bytes`, the body is base64."}
        attributeTypes: {type: object, additionalProperties: {type: string}, description: Absent if all attributes are of type String.}
        groupId: {type: string}
    Messages:
      type: object
      required: [messages]
      properties:
        messages: {type: array, items: {$ref: '#/components/schemas/Message'}}
    HistoryEvent:
      type: object
      required: [event, at]
      properties:
        event: {type: string, x-extensible-enum: [sent, deduplicated, received, released, deleted]}
        at: {type: string, format: date-time}
        messageId: {type: string}
        body: {type: string}
        largeBody: {$ref: '#/components/schemas/Message/properties/largeBody'}
        attributes: {type: object, additionalProperties: {type: string}, description: Binary values are in base64.}
        contentType: {type: string, x-extensible-enum: [text, json, bytes], description: "With `bytes`, the body is base64."}
        attributeTypes: {type: object, additionalProperties: {type: string}, description: Absent if all attributes are of type String.}
        groupId: {type: string}
        receiveCount: {type: integer, description: The receive count of the delivery.}
    History:
      type: object
      required: [sent, received, deleted, complete, events]
      properties:
        sent: {type: integer}
        received: {type: integer}
        deleted: {type: integer}
        complete: {type: boolean, description: False if older events are missing. The counts include them.}
        events: {type: array, items: {$ref: '#/components/schemas/HistoryEvent'}}
    Reset:
      type: object
      additionalProperties: false
      properties:
        account: {type: string}
        region: {type: string}
        queue: {type: string, description: Empty this queue. Account and region then default to the server's.}
        keepQueues: {type: boolean, description: Empty the queues instead of deleting them.}
    Namespace:
      type: object
      required: [account, region, endpoint, accessKeyId, secretAccessKey]
      properties:
        account: {type: string}
        region: {type: string}
        endpoint: {type: string}
        accessKeyId: {type: string}
        secretAccessKey: {type: string}
