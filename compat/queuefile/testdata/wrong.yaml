# Each comment has the column and a part of the text of that line's error.
account: "12" # 10 must be 12 digits
queus: {} # 1 did you mean queues?
queues:
  no spaces: {} # 3 must be a name
  orders:
    subscriptions: [] # 5 list it in that topic's "subscriptions"
    attributes:
      visibilityTimeout: 5 # 7 did you mean VisibilityTimeout?
      DelaySeconds: -1 # 21 from 0 to 1209599
      MaximumMessageSize: "2048" # 27 without quotes
      RedrivePolicy: x # 7 write it as redrive
    redrive: {deadLetterQueue: orders} # 14 needs maxReceiveCount
    tags: [a] # 11 must be a mapping
    consumer:
      url: {env: URL}
      format: hunter2 # 15 queues or lambda or sqsd
      signingSecret: {env: A, file: b} # 22 {env: NAME} or {file: PATH}
    functions:
      work: {keepOrder: 2} # 25 true or false
    upstream:
      url: https://me:hunter2@example.com/1/a # 12 the URL of a queue
      stage: closing # 14 proxy or pull or local
