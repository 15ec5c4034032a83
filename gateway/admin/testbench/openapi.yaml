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

    # Waiting and asking
