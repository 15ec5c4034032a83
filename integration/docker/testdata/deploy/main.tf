# The same resources as deploy.sh. The endpoint comes from AWS_ENDPOINT_URL.
terraform {
  required_providers {
    aws = {
      source = "registry.terraform.io/hashicorp/aws"
    }
  }
}

provider "aws" {
  s3_use_path_style           = true
  skip_credentials_validation = true
  skip_requesting_account_id  = true
}

locals {
  runtimes = { python = "python3.12", node = "nodejs22.x", go = "provided.al2023" }
}

resource "aws_s3_bucket" "results" {
  bucket = "results"
}

resource "aws_dynamodb_table" "results" {
  name         = "results"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
}

resource "aws_sqs_queue" "failed" {
  name = "failed"
}

resource "aws_sqs_queue" "source" {
  for_each                   = local.runtimes
  name                       = each.key
  visibility_timeout_seconds = 20
  redrive_policy             = jsonencode({ deadLetterTargetArn = aws_sqs_queue.failed.arn, maxReceiveCount = 1 })
}

resource "aws_lambda_function" "worker" {
  for_each         = local.runtimes
  function_name    = each.key
  runtime          = each.value
  handler          = "index.handler"
  timeout          = 20
  role             = "arn:aws:iam::000000000000:role/any"
  filename         = "${each.key}.zip"
  source_code_hash = filebase64sha256("${each.key}.zip")
  environment {
    variables = { STORE = "results" }
  }
}

resource "aws_lambda_event_source_mapping" "worker" {
  for_each         = local.runtimes
  function_name    = aws_lambda_function.worker[each.key].arn
  event_source_arn = aws_sqs_queue.source[each.key].arn
  batch_size       = 1
}

resource "aws_sns_topic" "news" {
  name = "news"
}

resource "aws_sns_topic_subscription" "news" {
  topic_arn = aws_sns_topic.news.arn
  protocol  = "lambda"
  endpoint  = aws_lambda_function.worker["python"].arn
}
