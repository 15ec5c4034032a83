"""Reports what moto accepts but never does, so that nobody waits for a message that will not come."""

import functools
import html
import logging
import re

import flask
from moto.core.responses import BaseResponse
from werkzeug.exceptions import HTTPException

from like_localstack import bucket_in_host

log = logging.getLogger("bridge")
moto_call_action = BaseResponse.call_action

ONLY_QUEUES_INVOKE = "only queues and topics invoke functions; send the events to a queue, and map the queue to the function"
NO_SCHEDULES = "schedules never fire; send the message from your test"
NO_HTTP = "API Gateway and function URLs serve no requests; send the message to the queue or topic directly"

# For each service, patterns in a request or in a stack's resource, and the limit that each pattern reveals.
LIMITS = {
    "apigateway": {"": NO_HTTP},
    "apigatewayv2": {"": NO_HTTP},
    "events": {
        r'"ScheduleExpression":\s*"[^"]': NO_SCHEDULES,
        r'"Arn":\s*"arn:[\w-]+:lambda:': ONLY_QUEUES_INVOKE,
        r'"Arn":\s*"arn:[\w-]+:(?!sqs|sns|lambda|logs|events:[^"]*:event-bus/)': "rules deliver only to queues, topics, buses and log groups",
        r'"DeadLetterConfig":\s*{\s*"': "an event that cannot be delivered is logged, and not sent to the dead-letter queue",
        r'"aws\.(?!s3\b|events\.)|via CloudTrail': "among AWS's services, only S3 sends events, and not through CloudTrail",
    },
    "lambda": {
        r'"EventSourceArn":\s*"arn:[\w-]+:(?!sqs)': ONLY_QUEUES_INVOKE,
        r'"(TargetArn|Destination)":\s*"arn:': "a function's dead-letter queue and destinations receive nothing; use the redrive policy of its queue or subscription",
        r'"AuthType":': NO_HTTP,
    },
    "logs": {r'(?i)"destinationArn":\s*"arn:[\w-]+:lambda:': ONLY_QUEUES_INVOKE},
    "pipes": {"": "pipes move no messages; map the queue to a function instead"},
    "scheduler": {'"Target"': NO_SCHEDULES},
    "secretsmanager": {'"RotationLambdaARN"': ONLY_QUEUES_INVOKE},
    "ses": {r"arn:[\w-]+:sns:": "SES publishes only sample notifications, for mail from a domain to the mailbox simulator"},
    "stepfunctions": {"": "state machines never run, so their tasks send no messages"},
    # These services deliver what they are asked to, or mention queues and topics only as data.
    **dict.fromkeys("batch cloudformation dynamodb ecr ecs firehose iam kinesis kms s3 sns sqs ssm sts textract".split(), {}),
}
OTHER_SERVICES = {r"arn:[\w-]+:(sqs|sns|lambda):|/\d{12}/[\w-]|(?i:SnsTopicName)": "this service sends nothing to queues, topics or functions"}


@functools.cache
def warn(subject, limit):
    log.warning("%s will not work as on AWS: %s", subject, limit)


def check(service, subject, text):
    """Warns about each limit that the text of a request or resource runs into."""
    for pattern, limit in LIMITS.get(service, OTHER_SERVICES).items():
        if re.search(pattern, text):
            warn("an HTTP API" if limit == NO_HTTP else subject, limit)  # an API consists of many resources


def call_action(response):
    status, headers, body = moto_call_action(response)
    service = type(response).__module__.split(".")[1].replace("awslambda", "lambda")
    if int(status) < 300 and LIMITS.get(service) != {}:
        action = response._get_action() or ""
        if not re.match(r"Get|List|Describe|Delete|Remove|Tag|Untag|Test|Validate|Invoke|PutEvents|PutLogEvents|Send", action):
            text = response.body.decode(errors="replace") if isinstance(response.body, bytes) else response.body or ""
            check(service, f"{action} of {service}", text + repr(response.querystring))
    return status, headers, body


def error_response(status, code, text):
    """Returns an error in the format that the request's SDK can parse."""
    request, text = flask.request, "This is Queues, which uses moto for services other than SQS and SNS. " + text
    error = f"<Error><Code>{code}</Code><Message>{html.escape(text)}</Message></Error>"
    if "/s3/aws4_request" in request.headers.get("Authorization", ""):
        return error, status, {"Content-Type": "application/xml"}
    if "Action" in request.form:
        return f"<ErrorResponse>{error}</ErrorResponse>", status, {"Content-Type": "text/xml"}
    return {"__type": code, "message": text}, status, {"X-Amzn-Errortype": code}


def reject_localstack_urls():
    """Rejects the URLs that only LocalStack serves, which moto would take for objects in a missing bucket."""
    request = flask.request
    is_api = re.match(r"/restapis/.*/_user_request_|/_aws/execute-api/", request.path) or re.search(r"\.(execute-api|lambda-url)\.", request.host)
    if is_api:
        warn("an HTTP API", NO_HTTP)
        return error_response(501, "NotImplemented", NO_HTTP + ".")
    if request.path.startswith("/_aws/") and not bucket_in_host(request.url):
        return error_response(501, "NotImplemented", "Under /_aws/ it serves only sqs/messages.")
    return None


def explain_error(error):
    if isinstance(error, HTTPException):
        return error
    if isinstance(error, (NotImplementedError, ImportError)):
        return error_response(501, "NotImplemented", f"moto does not support this request: {error}")
    log.error("%s %s failed", flask.request.method, flask.request.path, exc_info=error)
    return error_response(500, "InternalFailure", f"moto failed with {type(error).__name__}; see the container's log.")


def explain_errors(app):
    """Makes the Flask application of a service name its limits, instead of responding with a bare 404 or 500."""
    app.before_request(reject_localstack_urls)
    app.register_error_handler(Exception, explain_error)
    # moto's own API knows nothing of queues, and a web page could use its recorder to deploy code.
    if app.service == "moto_api":
        app.before_request(lambda: error_response(501, "NotImplemented", "It does not serve /moto-api."))
    # These services would look for a topic in moto's own SNS, and report that it does not exist.
    if app.service == "ses":
        from moto.ses.models import SESBackend

        SESBackend._validate_sns_topic = lambda backend, arn: None
    if app.service == "cloudtrail":
        from moto.cloudtrail.models import Trail

        Trail.check_topic_exists = lambda trail: None
    return app


def install():
    BaseResponse.call_action = call_action
