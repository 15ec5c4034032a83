openapi: 3.0.3
info:
  title: Queues test bench
  version: '1'
  description: |
    Tests control `queues dev` through this API, on its admin port. `queues serve` does not have it.

    - Times are RFC 3339 in UTC with milliseconds. Durations are texts such as `500ms`, `31s` or `96h`.
    - Unknown fields and parameters are refused. Content-Type is ignored.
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
      summary: Read the clock of messages
      responses: &clock
        '200': {description: The clock., content: {application/json: {schema: {$ref: '#/components/schemas/Clock'}}}}
        <<: *errors
    post:
      operationId: moveClock
      summary: Advance or freeze the clock
      description: An advance returns when everything that fell due has happened. The clock is the whole server's.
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

  # Faults
  /test/faults:
    get:
      operationId: listFaults
      summary: The rules, and how often each has hit
      responses:
        '200': {description: "All rules, oldest first.", content: {application/json: {schema: {$ref: '#/components/schemas/Faults'}}}}
        <<: *errors
    post:
      operationId: addFault
      summary: Set a rule, or the rules of the preset bad_day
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
  /test/faults/{id}:
    delete:
      operationId: removeFault
      summary: Remove one rule
      parameters:
        - {name: id, in: path, required: true, schema: {type: integer}}
      responses:
        '204': {description: The rule is removed.}
        <<: *errors

  # Waiting and asking

components:
  securitySchemes:
    token: {type: http, scheme: bearer}
  responses:
    Error:
      description: The call has failed.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
  schemas:
    Error:
      type: object
      additionalProperties: false
      required: [code, text]
      properties:
        code: {type: string, description: "For programs, such as invalid, queue_not_found or not_embedded."}
        text: {type: string, description: For people.}

    # Time
    Clock:
      type: object
      additionalProperties: false
      required: [now, ahead, frozen, waiting]
      properties:
        now: {type: string, format: date-time}
        ahead: {type: string, description: The distance from the wall clock. A freeze can make it negative.}
        frozen: {type: boolean}
        waiting: {type: integer, description: How many receives wait.}
        settled: {type: boolean, description: "After an advance. False if it stopped waiting for something, such as an endpoint, after 5 seconds."}

    # Faults
    Faults:
      type: object
      additionalProperties: false
      required: [faults]
      properties:
        faults: {type: array, items: {$ref: '#/components/schemas/Fault'}}
    Fault:
      type: object
      additionalProperties: false
      required: [fault]
      properties:
        fault:
          type: string
          description: "`queues guide testing` describes each."
          enum: [duplicate, late, out_of_order, lost_delete, stale_handle, partial_batch, empty_poll, lost_answer, throttle, internal_error, unavailable, latency, bad_day]
        queue: {type: string, description: "A name, or a prefix followed by `*`. The default is every queue."}
        account: {type: string, description: The default is every account.}
        region: {type: string, description: The default is every region.}
        action: {type: string, description: "An action of SQS, such as SendMessage. A batch is the same action as its single form."}
        rate: {type: number, minimum: 0, exclusiveMinimum: true, maximum: 1, description: The probability of a hit. The default is 1.}
        count: {type: integer, minimum: 1, description: The most hits on each queue. The default is no limit.}
        delay: {type: string, description: "For latency (1s), late (5s) and duplicate (0s). At most 15m."}
        seed: {type: integer, format: int64, description: Chooses the random sequence. The default is 0.}
        id: {type: integer, readOnly: true}
        hits: {type: integer, readOnly: true}

    # Waiting and asking
