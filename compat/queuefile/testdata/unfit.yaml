# As wrong.yaml, with the mistakes that the schema does not know.
queues:
  a:
    attributes:
      ContentBasedDeduplication: true # 7 needs a FIFO queue
      RedriveAllowPolicy: {redrivePermission: byQueue} # 7 sourceQueueArns
    redrive: {deadLetterQueue: typo, maxReceiveCount: 1} # 15 has no queue typo
    policy: {Statement: [{Effect: Maybe}]} # 5 Policy
    tags: {"": x} # 12 ag
    consumer:
      url: https://example.com
      signingSecret: hunter2 # 7 must be whsec_
    functions:
      f: {listen: nowhere} # 11 HOST:PORT
  b.fifo:
    attributes: {FifoThroughputLimit: perMessageGroupId} # 18 must be messageGroup
    redrive: {deadLetterQueue: a, maxReceiveCount: 1} # 15 both be FIFO
    functions:
      f: # 7 unique name
      g: {batchTimeout: 1} # 11 not supported for FIFO
  c:
    consumer: {url: "https://example.com", maxRetries: 1} # 44 needs a dead-letter queue
    tags: {x: !Ref y} # 15 YAML tags
  c: {} # 3 first used in line 21
  d:
    upstream: {url: "https://example.com/1/d"}
    messages: [{body: m}] # 5 would reach a real queue
namespaces:
  - queues: {a: {}} # 14 declared twice
