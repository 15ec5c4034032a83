"""Makes MiniStack accept requests that LocalStack accepts, and that projects therefore rely on."""

import json
import logging
import os
import re

from ministack.core import responses
from ministack.services import apigateway, apigateway_v1, eventbridge, kms, lambda_svc, s3

log = logging.getLogger("adapter")


def with_local_urls(text):
    """Replaces the addresses that APIs and function URLs would have on AWS."""
    on_aws = r"https://([\w-]+\.execute-api)\.[\w-]+\.amazonaws\.com|https://([\w-]+\.lambda-url\.[\w-]+)\.on\.aws"
    return re.sub(on_aws, rf"http://\1\2.localhost.localstack.cloud:{os.environ['GATEWAY_PORT']}", text)


def with_custom_id(resolve):
    """Makes API Gateway take an API's ID from LocalStack's tags."""

    def wrapper(tags, *arguments):
        custom_id = isinstance(tags, dict) and (tags.get("_custom_id_") or tags.get("ls-custom-id"))
        return resolve({"ms-custom-id": custom_id} if custom_id else tags, *arguments)

    return wrapper


def patch_kms():
    create_key = kms._create_key

    def create_key_with_custom_id(request):
        response = create_key(request)
        custom_id = next((tag["TagValue"] for tag in request.get("Tags", []) if tag["TagKey"] == "_custom_id_"), None)
        if response[0] != 200 or not custom_id or custom_id in kms._keys:
            return response
        if len(custom_id) != 36:  # MiniStack could not decrypt with the key
            log.warning("a KMS key has a generated ID because its _custom_id_ tag, %r, is not a UUID", custom_id)
            return response
        kms._keys[custom_id] = key = kms._keys.pop(json.loads(response[2])["KeyMetadata"]["KeyId"])
        key.update(KeyId=custom_id, Arn=kms._arn(custom_id))
        return kms.json_response({"KeyMetadata": kms._key_metadata(key)})

    kms._create_key = create_key_with_custom_id


def with_role(target: dict[str, object]) -> dict[str, object]:
    """Gives a rule's target the role that AWS requires for a bus or another account. Roles have no effect in the image."""
    return {"RoleArn": f"arn:aws:iam::{responses.get_account_id()}:role/unused", **target}


def install():
    check_target, check_buses = eventbridge._validate_target_arn, eventbridge._validate_event_bus_targets
    eventbridge._validate_target_arn = lambda target: check_target(with_role(target))
    eventbridge._validate_event_bus_targets = lambda bus, targets: check_buses(bus, list(map(with_role, targets)))

    # Presigned URLs work with any credentials, and with boto3's default signature, which MiniStack takes for no signature.
    s3._verify_presigned_sigv4 = s3._reject_response_overrides_if_unsigned = lambda *request: None

    # ACLs are enabled unless the bucket's owner has disabled them.
    s3._bucket_owner_enforced = lambda bucket: "BucketOwnerEnforced" in (bucket.get("_ownership_controls") or "")
    create_bucket = s3._create_bucket

    def create_bucket_with_acl(name, body, headers=None, *arguments, **options):
        if any(header.startswith(("x-amz-acl", "x-amz-grant-")) for header in headers or {}):
            headers = {"x-amz-object-ownership": "ObjectWriter"} | headers
        return create_bucket(name, body, headers, *arguments, **options)

    s3._create_bucket = create_bucket_with_acl

    handle_lambda = lambda_svc.handle_request

    async def handle_with_local_urls(method, path, *request):
        status, headers, body = await handle_lambda(method, path, *request)
        return status, headers, with_local_urls(body.decode()) if path.endswith(("/url", "/urls")) else body

    lambda_svc.handle_request = handle_with_local_urls
    patch_kms()
    apigateway._resolve_custom_api_id = with_custom_id(apigateway._resolve_custom_api_id)
    apigateway_v1._resolve_custom_rest_api_id = with_custom_id(apigateway_v1._resolve_custom_rest_api_id)
