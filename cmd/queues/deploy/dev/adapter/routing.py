"""Decides which of MiniStack's services a request may reach.

The server admits a web page's request if it addresses a bucket or the application's API, or if the page's
origin is allowed. MiniStack's router would then choose a service by any path, query or header, so that
an upload could reset the emulator or deploy code. This module routes those requests itself.
"""

import json
import re
import time

from ministack import app
from ministack.core import responses, router
from ministack.services import s3

# The services that pages and unsigned requests may call, besides S3. Many others can run code, or send a request that does.
# Unlike the server's list, this one is compared with the service that MiniStack has chosen, and also covers requests without Origin.
OPEN_SERVICES = set("cognito-identity cognito-idp dynamodb dynamodbstreams kinesis kms logs secretsmanager ses ssm sts".split())

API_PATH = re.compile(r"/_aws/(execute-api/[^/]+/|lambda-url/[^/]+)")  # the server converts the other forms to this one
BUCKET_HOST = re.compile(r"(?!s3\.)(.+?)\.(s3|s3-[a-z0-9-]+|localhost)([.:]|$)")
STACK_CALLBACK = re.compile(r"/_ministack/cfn-(response|signal)/")
# The keys of a Cognito user pool, whose ID is no valid name for a bucket, and MiniStack's own links and list of mail.
DOWNLOAD = re.compile(r"/[a-z0-9-]+_\w+/\.well-known/(jwks\.json|openid-configuration)|/_ministack/(lambda-(code|layers)/.+|ses/messages)")


def error(status, code, text):
    return status, {"Content-Type": "application/json", "X-Amzn-ErrorType": code}, json.dumps({"__type": code, "message": text})


def only_forwarded(application):
    """Rejects requests that bypass the server's origin checks.

    If the container uses the host's network, web pages can reach MiniStack's port. They cannot set the Via header.
    """

    async def check(scope, receive, send):
        if scope["type"] == "lifespan" or any(name == b"via" and b"1.1 queues-" in value for name, value in scope["headers"]):
            return await application(scope, receive, send)
        if scope["type"] == "websocket":
            return await send({"type": "websocket.close"})
        await app._send_response(send, *error(403, "AccessDeniedException", "This port is private. Send the request to the port of Queues."))

    return check


async def call_s3(method, path, headers, body, query, bucket):
    path = f"/{bucket}{path}" if bucket else path
    if not router.extract_access_key_id(headers, query):  # as on LocalStack, every object is public
        responses.set_request_account_id(s3._bucket_owner_account(path.split("/")[1]))
    return await s3.handle_request(method, path, headers, body, query, enforce_bucket_region=False)


def sent_mail(method, query):
    """Lists or deletes the mail that SES has sent, like /_aws/ses of LocalStack."""
    from ministack.services import ses

    messages = []
    for (_, region, _), mail in ses._sent_emails.all_items():
        for record in list(mail):
            if record["MessageId"] not in query.get("id", [record["MessageId"]]) or record["Source"] not in query.get("email", [record["Source"]]):
                continue
            if method == "DELETE":
                mail.remove(record)
            fields = {name.removeprefix("Rendered"): value for name, value in record.items()}
            messages.append({
                "Id": fields["MessageId"],
                "Region": region,
                "Timestamp": time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(fields["Timestamp"])),
                "Destination": {f"{kind}Addresses": fields[name] for kind, name in [("To", "To"), ("Cc", "CC"), ("Bcc", "BCC")] if fields.get(name)},
                "Body": {"text_part": fields.get("BodyText") or None, "html_part": fields.get("BodyHtml") or None},
                **{name: fields[name] for name in ("Source", "Subject", "Template", "TemplateData") if name in fields},
            })
    return (204, {}, b"") if method == "DELETE" else (200, {"Content-Type": "application/json"}, json.dumps({"messages": messages}))


def install():
    before_body, after_body = app._handle_pre_body_request, app._handle_post_body_shortcuts

    async def route(method, path, headers, body, query, request_id):
        """Returns the response, or None to leave the request to MiniStack's router."""
        request = method, path, headers, body, query
        host = headers.get("host", "").lower()
        bucket, domain, _ = match.groups() if (match := BUCKET_HOST.match(host)) else (None, "", "")
        scope = re.search(r"Credential=[^/]*/[^/]*/[^/]*/([^/]+)/", headers.get("authorization", ""))
        signed_for = scope[1] if scope else None
        # A browser sends Origin with every method except GET and HEAD, which change something only with an Action.
        may_be_page = "origin" in headers or (method in ("GET", "HEAD") and "Action" in query)
        is_trusted = signed_for and not may_be_page

        if API_PATH.match(path) and not bucket:
            return None
        if path.startswith("/v20180820/") and signed_for == "s3" and is_trusted:  # S3 Control
            return None
        if domain.startswith("s3") or signed_for == "s3":
            return await call_s3(*request, bucket)
        if signed_for or "x-amz-target" in headers:
            if is_trusted:
                return None
            service = router.detect_service(method, path, headers, app._routing_params(*request))
            if service in OPEN_SERVICES:
                return await app._dispatch_service_request(*request, request_id)
            return error(403, "AccessDeniedException", "This service accepts only signed requests that do not come from a web page.")
        if bucket:
            return await call_s3(*request, bucket)
        if path.rstrip("/") == "/_aws/ses" and method in ("GET", "DELETE"):
            return sent_mail(method, query)
        if path.rstrip("/") == "/_aws/sns/sms-messages" and method == "GET":
            return await before_body(method, "/_ministack/sns/sms-messages", headers, query, request_id)
        if DOWNLOAD.fullmatch(path) and method == "GET":
            return await before_body(method, path, headers, query, request_id) or error(404, "NotFoundException", "Not Found")
        if STACK_CALLBACK.match(path) and method == "PUT" and not may_be_page:
            return await after_body(*request, request_id)
        if path.startswith(("/_aws/", "/_ministack/")):
            return error(501, "NotImplemented", f"This is Queues, which does not serve {path}.")
        return await call_s3(*request, None)

    async def skip(*request):
        return None

    app._handle_pre_body_request = app._handle_s3_vhost_request = skip
    app._handle_post_body_shortcuts = route
    del app.SERVICE_HANDLERS["sqs"]
