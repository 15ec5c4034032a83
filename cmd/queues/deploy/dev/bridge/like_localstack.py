"""Makes moto accept requests that LocalStack accepts, and that projects therefore rely on."""

import logging
import re
import urllib.parse

from moto.kms.models import KmsBackend
from moto.moto_server.werkzeug_app import DomainDispatcherApplication
from moto.s3 import responses as s3_responses
from moto.s3.models import FakeAcl

log = logging.getLogger("bridge")
moto_dispatch = DomainDispatcherApplication.__call__
moto_create_key = KmsBackend.create_key


def bucket_in_host(url):
    """Returns the bucket of a virtual-hosted URL, or None for a path-style URL.

    moto would take the first label of almost any host for a bucket, as in s3.localhost.localstack.cloud.
    """
    match = re.match(r"(?!s3\.)(.+?)\.(s3|s3-[a-z0-9-]+|localhost)(\.|$)", urllib.parse.urlparse(url).hostname)
    return match[1] if match else None


def dispatch(application, environ, start_response):
    """Relabels an upload that has a form's content type, as curl's do. moto would store an empty object."""
    is_form = environ.get("CONTENT_TYPE", "").startswith(("application/x-www-form-urlencoded", "multipart/form-data"))
    if is_form and environ["REQUEST_METHOD"] == "PUT":
        environ["CONTENT_TYPE"] = "application/octet-stream"
    return moto_dispatch(application, environ, start_response)


def create_key(backend, policy, key_usage, key_spec, description, tags, *args, **kwargs):
    """Creates a KMS key whose ID comes from the tag _custom_id_, if the key has that tag."""
    key = moto_create_key(backend, policy, key_usage, key_spec, description, None, *args, **kwargs)
    custom_id = next((tag["TagValue"] for tag in tags or [] if tag.get("TagKey") == "_custom_id_"), "")
    if re.fullmatch(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", custom_id, re.IGNORECASE):
        backend.keys[custom_id] = backend.keys.pop(key.id)
        key.arn = key.arn.replace(key.id, custom_id)
        key.id = custom_id
        if key.multi_region:
            key.multi_region_configuration["PrimaryKey"]["Arn"] = key.arn
    elif custom_id:
        log.warning("the KMS key has the ID %s because its _custom_id_ tag, %r, is not a UUID", key.id, custom_id)
    if tags:
        backend.tag_resource(key.id, tags)
    return key


def install():
    KmsBackend.create_key = create_key
    FakeAcl.public_read = True
    s3_responses.bucket_name_from_url = bucket_in_host
    s3_responses.S3Response.subdomain_based_buckets = lambda self, request: bucket_in_host(request.url) is not None
    DomainDispatcherApplication.__call__ = dispatch
    # moto would read an object key such as "user_files/a" as a service and a region.
    DomainDispatcherApplication.get_service_from_path = lambda self, path: (None, None)
