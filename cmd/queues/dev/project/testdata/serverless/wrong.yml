service: shop
functions:
  bill:
    handler: bill.run
    environment: ${file(./secrets.yml)}
    events:
      - sqs: ${self:custom.queue}
  ship:
    handler: ship.run
    events:
      sns: orders
resources: ${file(./absent.yml)}
