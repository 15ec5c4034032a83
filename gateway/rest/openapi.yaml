openapi: 3.0.3
info:
  title: Queues API
  version: "1"
  description: |
    An HTTP and JSON API for queues and messages. It shares its port and its queues with the SQS API.
    Unknown fields and parameters are rejected. An empty body is treated as `{}`.
    Every response has the header `Queues-Request-Id`.
    A later release may add fields to responses, and values to each `x-extensible-enum`, so clients must accept both.
security:
  - token: []
paths:
  /v1/projects/{project}/queues:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/region'}]
    get:
      operationId: ListQueues
      summary: List queues, ordered by name
      parameters:
        - {name: prefix, in: query, schema: {type: string}}
        - {name: name, in: query, schema: {type: string}}
        - {name: type, in: query, schema: {$ref: '#/components/schemas/QueueType'}}
        - {name: include, in: query, schema: {type: string, enum: [counts]}}
        - {$ref: '#/components/parameters/limit'}
        - {$ref: '#/components/parameters/cursor'}
      responses:
        '200':
          description: One page of queues.
          content: {application/json: {schema: {$ref: '#/components/schemas/QueueList'}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: CreateQueue
      summary: Create a queue
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/QueueInput'}}}}
      responses:
        '201':
          description: The queue. `Location` has its path.
          content: {application/json: {schema: {$ref: '#/components/schemas/Queue'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    get:
      operationId: GetQueue
      summary: Get a queue with its counts
      responses:
        '200':
          description: The queue.
          content: {application/json: {schema: {$ref: '#/components/schemas/Queue'}}}
        default: {$ref: '#/components/responses/Error'}
    patch:
      operationId: UpdateQueue
      summary: Update a queue
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/QueueChange'}}}}
      responses:
        '200':
          description: The queue.
          content: {application/json: {schema: {$ref: '#/components/schemas/Queue'}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: DeleteQueue
      summary: Delete a queue, unless another queue or a topic subscription sends to it
      responses:
        '204':
          description: The queue was deleted with its messages and subscription.
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/purge:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: PurgeQueue
      summary: Delete all messages, including delayed and in-flight messages
      responses:
        '200':
          description: The queue was purged.
          content: {application/json: {schema: {$ref: '#/components/schemas/Purge'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/counts:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    get:
      operationId: GetCounts
      summary: Count messages
      responses:
        '200':
          description: The counts.
          content: {application/json: {schema: {$ref: '#/components/schemas/Counts'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/dead-letter-sources:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    get:
      operationId: ListDeadLetterSources
      summary: List the queues that use this queue as their dead-letter queue
      parameters:
        - {$ref: '#/components/parameters/limit'}
        - {$ref: '#/components/parameters/cursor'}
      responses:
        '200':
          description: One page of queues.
          content: {application/json: {schema: {$ref: '#/components/schemas/QueueList'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/tags:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    put:
      operationId: TagQueue
      summary: Add or overwrite tags
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Tags'}}}}
      responses:
        '200':
          description: All tags, if the caller may read them.
          content: {application/json: {schema: {$ref: '#/components/schemas/Tags'}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: UntagQueue
      summary: Remove tags
      parameters:
        - {name: key, in: query, required: true, schema: {type: array, items: {type: string}}}
      responses:
        '200':
          description: The remaining tags, if the caller may read them.
          content: {application/json: {schema: {$ref: '#/components/schemas/Tags'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/policy:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    get:
      operationId: GetPolicy
      summary: Get the access policy
      responses:
        '200':
          description: The policy.
          content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: PutPolicy
      summary: Replace the access policy
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}}
      responses:
        '200':
          description: The policy.
          content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: DeletePolicy
      summary: Remove the access policy
      responses:
        '204':
          description: The policy was removed.
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/redrives:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    get:
      operationId: ListRedrives
      summary: List the last 10 redrives, newest first
      responses:
        '200':
          description: The redrives.
          content: {application/json: {schema: {$ref: '#/components/schemas/RedriveList'}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: StartRedrive
      summary: Move the messages out of a dead-letter queue
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/RedriveInput'}}}}
      responses:
        '202':
          description: The redrive has started. `Location` has its path.
          content: {application/json: {schema: {$ref: '#/components/schemas/Redrive'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/redrives/{redrive}:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/redrive'}, {$ref: '#/components/parameters/region'}]
    get:
      operationId: GetRedrive
      summary: Get a redrive
      responses:
        '200':
          description: The redrive.
          content: {application/json: {schema: {$ref: '#/components/schemas/Redrive'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/redrives/{redrive}/cancel:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/redrive'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: CancelRedrive
      summary: Cancel a redrive
      responses:
        '200':
          description: The redrive was canceled. Messages already moved are not moved back.
          content: {application/json: {schema: {$ref: '#/components/schemas/Redrive'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/messages:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: SendMessages
      summary: Send 1 to 100 messages atomically
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Send'}}}}
      responses:
        '200':
          description: The messages are stored.
          content: {application/json: {schema: {$ref: '#/components/schemas/SendResult'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/messages/bytes:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: SendBytes
      summary: Send the request's body as one message
      description: The body is streamed and may contain any bytes. The queue tag `queues:max-size` raises the size limit to as much as 2 GiB. The Content-Type is ignored.
      parameters:
        - {name: contentType, in: query, description: "If omitted, receivers get a text body as text, and a binary body as a `largeBody` pointer.", schema: {type: string, enum: [bytes]}}
        - {name: groupId, in: query, schema: {type: string, maxLength: 128}}
        - {name: dedupId, in: query, schema: {type: string, maxLength: 128}}
        - {name: delaySeconds, in: query, schema: {$ref: '#/components/schemas/Delay'}}
        - {name: traceHeader, in: query, schema: {type: string, maxLength: 1024}}
        - {name: Queues-Attributes, in: header, description: The `attributes` of a message as JSON., schema: {type: string}}
        - {name: Queues-Attribute-Types, in: header, description: The `attributeTypes` of a message as JSON., schema: {type: string}}
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        '200':
          description: The message is stored.
          content: {application/json: {schema: {$ref: '#/components/schemas/SentBytes'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/messages/receive:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: ReceiveMessages
      summary: Receive up to 10 messages
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Receive'}}}}
      responses:
        '200':
          description: The received messages, possibly none. `Queues-Poll` is `short` if the receive could not wait for its full time.
          content: {application/json: {schema: {$ref: '#/components/schemas/ReceiveResult'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/messages/acknowledge:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: AcknowledgeMessagesInQueue
      summary: Delete received messages, using the caller's permissions
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Acknowledge'}}}}
      responses:
        '200':
          description: The outcome of each handle of a batch.
          content: {application/json: {schema: {$ref: '#/components/schemas/Results'}}}
        '204':
          description: The single message is deleted.
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/messages/visibility:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: ChangeVisibilityInQueue
      summary: Change the visibility timeout of messages, using the caller's permissions
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Visibility'}}}}
      responses:
        '200':
          description: When the message is visible again, or the outcome of each entry.
          content: {application/json: {schema: {$ref: '#/components/schemas/VisibilityResult'}}}
        default: {$ref: '#/components/responses/Error'}
  /live/v1/acknowledge:
    post:
      operationId: AcknowledgeMessages
      summary: Delete received messages, using their receipt handles as credentials
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Acknowledge'}}}}
      responses:
        '200':
          description: The outcome of each handle of a batch.
          content: {application/json: {schema: {$ref: '#/components/schemas/Results'}}}
        '204':
          description: The single message is deleted.
        default: {$ref: '#/components/responses/Error'}
  /live/v1/visibility:
    post:
      operationId: ChangeVisibility
      summary: Change the visibility timeout of messages, using their receipt handles as credentials
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Visibility'}}}}
      responses:
        '200':
          description: When the message is visible again, or the outcome of each entry.
          content: {application/json: {schema: {$ref: '#/components/schemas/VisibilityResult'}}}
        default: {$ref: '#/components/responses/Error'}
  /live/v1/body:
    get:
      operationId: FetchBody
      summary: Fetch the body of a received message, using its receipt handle as the credential
      description: If the body cannot be read to its end, the connection is closed before Content-Length is reached.
      security: []
      parameters:
        - {name: Queues-Receipt-Handle, in: header, required: true, schema: {type: string}}
        - {name: Range, in: header, description: One range of bytes., schema: {type: string}}
        - {name: If-Range, in: header, description: The `ETag` of an earlier response. The whole body is returned if it does not match., schema: {type: string}}
      responses:
        '200':
          description: The body.
          headers:
            ETag: {required: true, description: The SHA-256 of the body in hexadecimal., schema: {type: string}}
            Repr-Digest: {required: true, description: The SHA-256 of the body in the format of RFC 9530., schema: {type: string}}
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        '206':
          description: The requested range. `ETag` and `Repr-Digest` describe the whole body.
          headers:
            Content-Range: {required: true, schema: {type: string}}
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/subscription:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: CreateSubscription
      summary: Push the messages of the queue to an endpoint
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SubscriptionInput'}}}
      responses:
        '201':
          description: The subscription.
          content: {application/json: {schema: {$ref: '#/components/schemas/Subscription'}}}
        default: {$ref: '#/components/responses/Error'}
    get:
      operationId: GetSubscription
      summary: Read the subscription and its state
      responses:
        '200':
          description: The subscription.
          content: {application/json: {schema: {$ref: '#/components/schemas/Subscription'}}}
        default: {$ref: '#/components/responses/Error'}
    patch:
      operationId: UpdateSubscription
      summary: Update the subscription
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/SubscriptionChange'}}}
      responses:
        '200':
          description: The subscription.
          content: {application/json: {schema: {$ref: '#/components/schemas/Subscription'}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: DeleteSubscription
      summary: Delete the subscription. Batches in flight are still settled
      responses:
        '204':
          description: The subscription was deleted.
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/subscription/pause:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: PauseSubscription
      summary: Pause pushing. Receives are not affected
      responses:
        '200':
          description: The subscription.
          content: {application/json: {schema: {$ref: '#/components/schemas/Subscription'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/subscription/resume:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: ResumeSubscription
      summary: Resume pushing
      responses:
        '200':
          description: The subscription.
          content: {application/json: {schema: {$ref: '#/components/schemas/Subscription'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/subscription/rotate-secret:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: RotateSecret
      summary: Rotate the signing secret
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/Rotation'}}}
      responses:
        '200':
          description: The subscription.
          content: {application/json: {schema: {$ref: '#/components/schemas/Subscription'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/projects/{project}/queues/{queue}/subscription/test:
    parameters: [{$ref: '#/components/parameters/project'}, {$ref: '#/components/parameters/queue'}, {$ref: '#/components/parameters/region'}]
    post:
      operationId: TestSubscription
      summary: Send a signed test request without touching the queue
      responses:
        '200':
          description: The result of the delivery, even if it failed.
          content: {application/json: {schema: {$ref: '#/components/schemas/Delivery'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/openapi.yaml:
    get:
      operationId: GetOpenAPI
      summary: Get this file
      security: []
      responses:
        '200':
          description: The OpenAPI description.
          content: {application/yaml: {}}
        default: {$ref: '#/components/responses/Error'}
components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: Create a token with `queues key create NAME --token`. A server without access keys does not require a token.}
  parameters:
    project: {name: project, in: path, required: true, description: An account number or `default` for the caller's account., schema: {type: string, pattern: '^([0-9]{12}|default)$'}}
    queue: {name: queue, in: path, required: true, description: "The ID, slug or name of a queue. A value in the format of an ID or slug is never treated as a name. `orders` selects the standard queue if it exists, and otherwise the FIFO queue. `orders.fifo` always selects the FIFO queue.", schema: {type: string}}
    redrive: {name: redrive, in: path, required: true, schema: {type: string}}
    region: {name: region, in: query, description: "The region in which queues are listed, created or looked up by name. The default is the server's region.", schema: {type: string}}
    limit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
    cursor: {name: cursor, in: query, description: The `nextCursor` of the previous page., schema: {type: string}}
  responses:
    Error:
      description: The call failed.
      headers:
        Queues-Request-Id: {required: true, schema: {type: string}}
        Retry-After: {description: 'Seconds to wait after 429, 503 and `queue_deleted_recently`.', schema: {type: integer}}
      content: {application/json: {schema: {$ref: '#/components/schemas/Failure'}}}
  schemas:
    QueueType: {type: string, x-extensible-enum: [standard, fifo]}
    Policy: {type: object, description: The same document as the `Policy` attribute of SQS.}
    VisibilityTimeout: {type: integer, minimum: 0, maximum: 43200, description: How long a received message stays in flight. The default is 30.}
    Retention: {type: integer, minimum: 60, maximum: 1209600, description: How many seconds a message is kept. The default is 345600 (4 days). Stored messages keep their period if it is reduced.}
    Delay: {type: integer, minimum: 0, maximum: 1209599, description: "How long a message is delayed. On a FIFO queue, a change also applies to stored messages. A delay over 900 seconds requires the queue tag queues:max-delay and a retention period longer than the delay."}
    Wait: {type: integer, minimum: 0, maximum: 20, description: How long a receive waits for a first message.}
    MessageBytes: {type: integer, minimum: 1024, maximum: 1048576, description: The maximum size of a message in bytes including its attributes. The default is 262144.}
    EncryptionKey:
      type: string
      nullable: true
      minLength: 1
      maxLength: 2048
      description: >-
        The name, alias or ARN of the key for new messages; SQS's `KmsMasterKeyId`. Null selects the server's default key.
        It is not checked until a send. Without a key file on the server it has no effect.
    QueueInput:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, pattern: '^[A-Za-z0-9_-]{1,80}$', description: At most 75 characters for a FIFO queue.}
        type: {$ref: '#/components/schemas/QueueType'}
        visibilityTimeoutSeconds: {$ref: '#/components/schemas/VisibilityTimeout'}
        retentionSeconds: {$ref: '#/components/schemas/Retention'}
        delaySeconds: {$ref: '#/components/schemas/Delay'}
        receiveWaitSeconds: {$ref: '#/components/schemas/Wait'}
        maxMessageBytes: {$ref: '#/components/schemas/MessageBytes'}
        contentBasedDedup: {type: boolean, description: FIFO queues only.}
        encryptionKey: {$ref: '#/components/schemas/EncryptionKey'}
        redrive: {$ref: '#/components/schemas/RedriveRule'}
        tags: {type: object, maxProperties: 50, additionalProperties: {type: string}}
    QueueChange:
      type: object
      additionalProperties: false
      properties:
        visibilityTimeoutSeconds: {$ref: '#/components/schemas/VisibilityTimeout'}
        retentionSeconds: {$ref: '#/components/schemas/Retention'}
        delaySeconds: {$ref: '#/components/schemas/Delay'}
        receiveWaitSeconds: {$ref: '#/components/schemas/Wait'}
        maxMessageBytes: {$ref: '#/components/schemas/MessageBytes'}
        contentBasedDedup: {type: boolean, description: FIFO queues only.}
        encryptionKey: {$ref: '#/components/schemas/EncryptionKey'}
        redrive: {$ref: '#/components/schemas/RedriveRule'}
    Queue:
      type: object
      description: Tags need the permission `sqs:ListQueueTags`, and the other optional fields `sqs:GetQueueAttributes`.
      required: [id, slug, name, type, sqs]
      properties:
        id: {type: string, format: uuid}
        slug: {type: string, pattern: '^que_[0-9a-z]{12}$'}
        name: {type: string}
        type: {$ref: '#/components/schemas/QueueType'}
        visibilityTimeoutSeconds: {$ref: '#/components/schemas/VisibilityTimeout'}
        retentionSeconds: {$ref: '#/components/schemas/Retention'}
        delaySeconds: {$ref: '#/components/schemas/Delay'}
        receiveWaitSeconds: {$ref: '#/components/schemas/Wait'}
        maxMessageBytes: {$ref: '#/components/schemas/MessageBytes'}
        contentBasedDedup: {type: boolean, description: FIFO queues only.}
        encryptionKey: {$ref: '#/components/schemas/EncryptionKey'}
        redrive: {$ref: '#/components/schemas/RedriveRule'}
        encryption:
          type: string
          x-extensible-enum: [active, key_unavailable]
          description: Whether new messages are encrypted at rest. Absent if they are stored unencrypted.
        paused: {type: boolean, description: True if an operator has paused the queue. Receives return no messages.}
        partitions: {type: integer, description: "The number of partitions. With PostgreSQL it grows with the load, or can be raised with the tag `queues:partitions`."}
        counts: {$ref: '#/components/schemas/Counts'}
        subscription: {type: string, nullable: true, description: The slug of the subscription.}
        createdAt: {type: string, format: date-time}
        updatedAt: {type: string, format: date-time}
        tags: {type: object, maxProperties: 50, additionalProperties: {type: string}}
        sqs: {$ref: '#/components/schemas/SQSNames'}
    SQSNames:
      type: object
      required: [url, arn]
      properties:
        url: {type: string}
        arn: {type: string}
    RedriveRule:
      type: object
      nullable: true
      required: [deadLetterQueue, maxReceiveCount]
      properties:
        deadLetterQueue: {type: string, nullable: true, description: "The name, ID or slug of the dead-letter queue. Responses contain the ID, or null if that queue was deleted through the SQS API."}
        maxReceiveCount: {type: integer, minimum: 1, maximum: 1000}
    Counts:
      type: object
      required: [visible, inFlight, delayed, truncated]
      properties:
        visible: {type: integer}
        inFlight: {type: integer}
        delayed: {type: integer}
        truncated: {type: boolean, description: True if a count was capped at 100000.}
        oldestMessageAgeSeconds: {type: integer, description: "Absent only if the queue is being migrated and all its messages are on AWS, as in the stage proxy."}
    QueueList:
      type: object
      required: [queues, nextCursor]
      properties:
        queues: {type: array, items: {$ref: '#/components/schemas/Queue'}}
        nextCursor: {type: string, nullable: true}
    Purge:
      type: object
      required: [purgedBefore]
      properties:
        purgedBefore: {type: string, format: date-time, description: Every message sent before this time is gone.}
    Tags:
      type: object
      properties:
        tags: {type: object, maxProperties: 50, additionalProperties: {type: string}}
    RedriveInput:
      type: object
      additionalProperties: false
      properties:
        destination: {type: string, description: "The name, ID or slug of the destination queue. By default each message returns to its source queue."}
        maxMessagesPerSecond: {type: integer, minimum: 1, maximum: 500}
    Redrive:
      type: object
      required: [id, status, source, destination, moved, toMove, startedAt]
      properties:
        id: {type: string}
        status: {type: string, x-extensible-enum: [running, completed, cancelling, cancelled, failed]}
        source: {type: string}
        destination: {type: string, nullable: true}
        maxMessagesPerSecond: {type: integer}
        moved: {type: integer}
        toMove: {type: integer}
        failureReason: {type: string, x-extensible-enum: [destination_gone, source_unknown, message_too_large, timed_out]}
        startedAt: {type: string, format: date-time}
    RedriveList:
      type: object
      required: [redrives]
      properties:
        redrives: {type: array, items: {$ref: '#/components/schemas/Redrive'}}
    Send:
      type: object
      additionalProperties: false
      required: [messages]
      properties:
        messages: {type: array, minItems: 1, maxItems: 100, items: {$ref: '#/components/schemas/MessageInput'}}
    ContentType:
      type: string
      x-extensible-enum: [text, json, bytes]
      description: >-
        What the string `body` holds: text (the default), JSON text, or base64. `json` and `bytes` are stored as the reserved attribute
        `queues.contentType`, which counts towards the ten attributes and the size. With `largeBody` it describes the body to fetch.
    MessageInput:
      type: object
      additionalProperties: false
      required: [body]
      properties:
        body: {type: string, minLength: 1}
        contentType: {$ref: '#/components/schemas/ContentType'}
        attributes: {type: object, maxProperties: 10, additionalProperties: {type: string}, description: Binary values are base64.}
        attributeTypes: {type: object, maxProperties: 10, additionalProperties: {type: string}, description: "String (the default), Number or Binary, each with an optional `.label`."}
        delaySeconds: {$ref: '#/components/schemas/Delay'}
        groupId: {type: string, maxLength: 128, description: Required on FIFO queues.}
        dedupId: {type: string, maxLength: 128, description: FIFO queues only.}
        traceHeader: {type: string, maxLength: 1024, description: The `AWSTraceHeader` of SQS.}
    SendResult:
      type: object
      required: [messages]
      properties:
        messages: {type: array, items: {$ref: '#/components/schemas/SentMessage'}}
    SentMessage:
      type: object
      required: [messageId, sequence, state, deduplicated]
      properties:
        messageId: {type: string}
        sequence: {type: string}
        state: {type: string, x-extensible-enum: [visible, delayed]}
        deduplicated: {type: boolean, description: True if the message was a duplicate and was not stored. The ID and sequence then belong to the original message.}
    SentBytes:
      type: object
      required: [messageId, sequence, state, deduplicated, size, sha256]
      properties:
        messageId: {type: string}
        sequence: {type: string}
        state: {type: string, x-extensible-enum: [visible, delayed]}
        deduplicated: {type: boolean}
        size: {type: integer, description: The size of the uploaded body in bytes.}
        sha256: {type: string, description: The SHA-256 of the uploaded body in hexadecimal.}
    LargeBody:
      type: object
      description: Present if the body is too large for this response, or binary and sent without a content type. `body` then contains this object as JSON under the key `queuesLargeBody`. Bodies with the content type `bytes` are returned inline up to 1 MiB.
      required: [size, sha256, url]
      properties:
        size: {type: integer}
        sha256: {type: string}
        url: {type: string, description: The URL for downloading the body with the receipt handle.}
    Receive:
      type: object
      description: The defaults are one message and the settings of the queue.
      additionalProperties: false
      properties:
        maxMessages: {type: integer, minimum: 1, maximum: 10}
        waitSeconds: {$ref: '#/components/schemas/Wait'}
        visibilityTimeoutSeconds: {$ref: '#/components/schemas/VisibilityTimeout'}
    ReceiveResult:
      type: object
      required: [messages]
      properties:
        messages: {type: array, items: {$ref: '#/components/schemas/Message'}}
    Message:
      type: object
      required: [messageId, receiptHandle, body, contentType, attributes, sequence, sentAt, firstReceivedAt, visibleAt, receiveCount, deadLetterSource]
      properties:
        messageId: {type: string}
        receiptHandle: {type: string, maxLength: 512, description: Identifies this delivery until the message is received again. Keep it secret because it acts as a credential.}
        body: {type: string}
        contentType: {$ref: '#/components/schemas/ContentType'}
        largeBody: {$ref: '#/components/schemas/LargeBody'}
        attributes: {type: object, maxProperties: 10, additionalProperties: {type: string}}
        attributeTypes: {type: object, maxProperties: 10, additionalProperties: {type: string}, description: Omitted if all attributes have the type String.}
        groupId: {type: string}
        dedupId: {type: string}
        traceHeader: {type: string}
        sender: {type: string, description: The `SenderId` of SQS.}
        sequence: {type: string}
        sentAt: {type: string, format: date-time}
        firstReceivedAt: {type: string, format: date-time}
        visibleAt: {type: string, format: date-time}
        receiveCount: {type: integer, description: How many times the message was received. Moving it to a dead-letter queue does not reset the count.}
        deadLetterSourceName: {type: string, description: The queue that a dead letter came from.}
        deadLetterSource: {type: string, nullable: true, description: The ID of the queue that currently has the name `deadLetterSourceName`.}
    Acknowledge:
      type: object
      description: Specify either `receiptHandle` or `receiptHandles`.
      additionalProperties: false
      properties:
        receiptHandle: {type: string}
        receiptHandles: {type: array, minItems: 1, maxItems: 10, items: {type: string}}
    Visibility:
      type: object
      description: Specify either `entries`, or `receiptHandle` and `visibilityTimeoutSeconds`. The timeout starts now, and 0 makes the message visible immediately.
      additionalProperties: false
      properties:
        receiptHandle: {type: string}
        visibilityTimeoutSeconds: {$ref: '#/components/schemas/VisibilityTimeout'}
        entries: {type: array, minItems: 1, maxItems: 10, items: {$ref: '#/components/schemas/VisibilityEntry'}}
    VisibilityEntry:
      type: object
      additionalProperties: false
      required: [receiptHandle, visibilityTimeoutSeconds]
      properties:
        receiptHandle: {type: string}
        visibilityTimeoutSeconds: {$ref: '#/components/schemas/VisibilityTimeout'}
    VisibilityResult:
      type: object
      properties:
        visibleAt: {type: string, format: date-time}
        results: {type: array, items: {$ref: '#/components/schemas/Result'}}
    Results:
      type: object
      required: [results]
      properties:
        results: {type: array, items: {$ref: '#/components/schemas/Result'}}
    Result:
      type: object
      required: [index, ok]
      properties:
        index: {type: integer}
        ok: {type: boolean}
        visibleAt: {type: string, format: date-time}
        error: {$ref: '#/components/schemas/ErrorInfo'}
    SubscriptionInput:
      allOf: [{$ref: '#/components/schemas/SubscriptionChange'}, {required: [endpoint]}]
    SubscriptionChange:
      type: object
      additionalProperties: false
      properties:
        endpoint: {type: string, maxLength: 2048, description: The URL to push to. Its path and query are shown only to callers who may configure the queue.}
        format: {type: string, enum: [queues, lambda, sqsd], description: The default is `queues`.}
        headers: {type: object, maxProperties: 20, additionalProperties: {type: string}, description: Extra headers for each push. An update replaces all of them. Responses show values as `(hidden)`. Sending `(hidden)` keeps the stored value unless the endpoint's host changes.}
        batchSize: {type: integer, minimum: 1, maximum: 100, description: The maximum number of messages in a push. The default is 10. Always 1 with `sqsd`.}
        batchTimeoutSeconds: {type: integer, minimum: 0, maximum: 60, description: How long a message waits for its batch to fill. The default is 5.}
        maxConcurrency: {type: integer, minimum: 1, maximum: 250, description: The maximum number of concurrent pushes. The default is 10.}
        maxRetries: {type: integer, nullable: true, minimum: 0, maximum: 100, description: The maximum number of retries for a message. Requires a dead-letter queue. Null leaves the limit to the queue's `maxReceiveCount`.}
        retryDelaySeconds: {type: integer, nullable: true, minimum: 0, maximum: 43200, description: "The delay before a retry. With the default of null, the delays are 10 seconds, 1 minute, and then 5 minutes."}
        requestTimeoutSeconds: {type: integer, minimum: 1, maximum: 900, description: How long the endpoint has to respond. The default is 30.}
        signingSecret: {type: string, description: 'Your own secret, which replaces all others: `whsec_` and 24 to 64 bytes in base64.'}
    Subscription:
      type: object
      required: [
        id, slug, queue, endpoint, format, state, stateReason, batchSize, batchTimeoutSeconds, maxConcurrency, maxRetries, retryDelaySeconds,
        requestTimeoutSeconds, headers, lastDelivery, lastError, consecutiveFailures, warning, createdAt, updatedAt]
      properties:
        id: {type: string}
        slug: {type: string}
        queue: {type: string, description: The ID of the queue.}
        state: {type: string, x-extensible-enum: [active, paused, failing]}
        stateReason: {type: string, nullable: true, x-extensible-enum: [manual, restored, endpoint_failing, store_failing, unreadable, null]}
        endpoint: {type: string, maxLength: 2048}
        format: {type: string, x-extensible-enum: [queues, lambda, sqsd]}
        headers: {type: object, maxProperties: 20, additionalProperties: {type: string}}
        batchSize: {type: integer, minimum: 1, maximum: 100}
        batchTimeoutSeconds: {type: integer, minimum: 0, maximum: 60}
        maxConcurrency: {type: integer, minimum: 1, maximum: 250}
        maxRetries: {type: integer, nullable: true, minimum: 0, maximum: 100}
        retryDelaySeconds: {type: integer, nullable: true, minimum: 0, maximum: 43200}
        requestTimeoutSeconds: {type: integer, minimum: 1, maximum: 900}
        lastDelivery: {nullable: true, allOf: [{$ref: '#/components/schemas/Delivery'}], description: The latest delivery by the responding node since it started.}
        lastError: {type: string, nullable: true}
        consecutiveFailures: {type: integer}
        warning: {type: string, nullable: true, description: A problem that needs fixing.}
        signingSecret: {type: string, description: Returned only by the call that creates it.}
        createdAt: {type: string, format: date-time}
        updatedAt: {type: string, format: date-time}
    Delivery:
      type: object
      required: [at, status, durationMs, error]
      properties:
        at: {type: string, format: date-time}
        status: {type: integer, nullable: true, description: The endpoint's HTTP status. Null if it did not respond.}
        durationMs: {type: integer}
        error: {type: string, nullable: true}
    Rotation:
      type: object
      additionalProperties: false
      properties:
        overlapSeconds: {type: integer, minimum: 0, maximum: 2592000, default: 86400, description: How long pushes are also signed with the previous secrets. At most 5 secrets are active at a time.}
    Failure:
      type: object
      required: [error]
      properties:
        error: {$ref: '#/components/schemas/ErrorInfo'}
    ErrorInfo:
      type: object
      required: [code, message]
      properties:
        code:
          type: string
          x-extensible-enum: [
            invalid_request, unknown_field, immutable_field, invalid_redrive, invalid_policy, invalid_endpoint, # 400
            missing_group_id, missing_dedup_id, unsupported_for_queue_type, invalid_message_contents, # 400
            receipt_handle_invalid, visibility_limit_exceeded, too_many_tags, not_a_dead_letter_queue, # 400
            unauthenticated, # 401
            access_denied, encryption_key_unavailable, # 403
            not_found, queue_not_found, subscription_not_found, redrive_not_found, policy_not_found, # 404
            method_not_allowed, # 405
            queue_in_use, receipt_handle_stale, queue_name_taken, queue_deleted_recently, queue_limit_exceeded, # 409
            subscription_exists, redrive_in_progress, redrive_ended, not_local, # 409
            message_too_large, batch_too_large, too_many_attributes, attribute_name_too_long, # 413
            invalid_range, # 416
            throttled, purge_too_soon, in_flight_limit, storage_limit, # 429
            internal, # 500
            overloaded, unavailable] # 503
        message: {type: string, description: A human-readable message. It may change.}
        requestId: {type: string}
        details: {$ref: '#/components/schemas/ErrorDetails'}
    ErrorDetails:
      type: object
      properties:
        index: {type: integer, description: The zero-based index of the first invalid entry.}
        maxSeconds: {type: integer, description: The longest timeout that was still allowed.}
        sources: {type: array, items: {type: string}, description: Up to 100 queues that use this queue as their dead-letter queue.}
