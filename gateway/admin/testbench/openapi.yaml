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

    # Faults

    # Waiting and asking
