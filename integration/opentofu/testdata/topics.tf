resource "aws_sns_topic" "orders" {
  name                             = "orders"
  display_name                     = var.changed ? null : "Orders & <more>"
  signature_version                = var.changed ? 1 : 2
  tracing_config                   = var.changed ? "PassThrough" : "Active"
  sqs_success_feedback_sample_rate = var.changed ? null : 50
  tags                             = var.changed ? { team = "b" } : { team = "a", "cost center" = "a+b = c@d" }

  delivery_policy = var.changed ? null : jsonencode({
    http = {
      defaultHealthyRetryPolicy = {
        minDelayTarget     = 5
        maxDelayTarget     = 30
        numRetries         = 4
        numMaxDelayRetries = 1
        numNoDelayRetries  = 0
        numMinDelayRetries = 1
        backoffFunction    = "linear"
      }
      disableSubscriptionOverrides = false
      defaultThrottlePolicy        = { maxReceivesPerSecond = 10 }
    }
  })
}

resource "aws_sns_topic_policy" "orders" {
  count = var.changed ? 0 : 1
  arn   = aws_sns_topic.orders.arn

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "partner"
      Effect    = "Allow"
      Principal = { AWS = "arn:aws:iam::111122223333:root" }
      Action    = ["SNS:Subscribe", "SNS:Publish"]
      Resource  = aws_sns_topic.orders.arn
    }]
  })
}

resource "aws_sns_topic" "payments" {
  name                        = "payments.fifo"
  fifo_topic                  = true
  content_based_deduplication = var.changed ? null : true
  fifo_throughput_scope       = var.changed ? "MessageGroup" : null
  kms_master_key_id           = var.changed ? null : "alias/aws/sns"

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Principal = { Service = var.changed ? "s3.amazonaws.com" : "events.amazonaws.com" }
      Action    = "sns:Publish"
      Resource  = "*"
      Condition = { StringEquals = { "aws:SourceAccount" = data.aws_caller_identity.me.account_id } }
    }]
  })
}

# Its filter moves from the attributes to the body.
resource "aws_sns_topic_subscription" "billing" {
  topic_arn            = aws_sns_topic.orders.arn
  protocol             = "sqs"
  endpoint             = aws_sqs_queue.billing.arn
  raw_message_delivery = var.changed ? null : true
  filter_policy_scope  = var.changed ? "MessageBody" : null
  filter_policy        = var.changed ? jsonencode({ order = { kind = ["toy"] } }) : jsonencode({ kind = ["book"] })
  redrive_policy       = var.changed ? null : jsonencode({ deadLetterTargetArn = aws_sqs_queue.dead.arn })
}

# Its filter moves from the body to the attributes.
resource "aws_sns_topic_subscription" "shipping" {
  topic_arn            = aws_sns_topic.orders.arn
  protocol             = "sqs"
  endpoint             = aws_sqs_queue.shipping.arn
  raw_message_delivery = var.changed
  filter_policy_scope  = var.changed ? "MessageAttributes" : "MessageBody"
  filter_policy        = var.changed ? jsonencode({ kind = [{ prefix = "bo" }] }) : jsonencode({ order = { price = [{ numeric = [">", 10.5] }] } })
}

# It loses its filter, and gains a dead-letter queue.
resource "aws_sns_topic_subscription" "audit" {
  topic_arn           = aws_sns_topic.orders.arn
  protocol            = "sqs"
  endpoint            = aws_sqs_queue.audit.arn
  filter_policy_scope = var.changed ? null : "MessageBody"
  filter_policy       = var.changed ? null : jsonencode({ order = { kind = [{ anything-but = ["toy"] }] } })
  redrive_policy      = var.changed ? jsonencode({ deadLetterTargetArn = aws_sqs_queue.dead.arn }) : null
}

resource "aws_sns_topic_subscription" "ledger" {
  topic_arn            = aws_sns_topic.payments.arn
  protocol             = "sqs"
  endpoint             = aws_sqs_queue.ledger.arn
  raw_message_delivery = true

  delivery_policy = jsonencode({
    healthyRetryPolicy = { minDelayTarget = 1, maxDelayTarget = 10, numRetries = 5, backoffFunction = "exponential" }
  })
}

resource "aws_sns_topic_subscription" "webhook" {
  topic_arn              = aws_sns_topic.orders.arn
  protocol               = "http"
  endpoint               = var.webhook
  endpoint_auto_confirms = true

  delivery_policy = var.changed ? null : jsonencode({
    healthyRetryPolicy = { minDelayTarget = 1, maxDelayTarget = 10, numRetries = 5, backoffFunction = "exponential" }
    requestPolicy      = { headerContentType = "application/json" }
  })
}
