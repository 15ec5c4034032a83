"""Sends S3's event notifications in AWS's format. moto's events lack fields, and some are missing or spurious.

https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-content-structure.html
https://docs.aws.amazon.com/AmazonS3/latest/userguide/ev-events.html
"""

import datetime
import json
import re
import time
import urllib.parse
import uuid

import flask
from moto.events.models import events_backends
from moto.s3 import notifications, responses
from moto.s3.models import S3Backend

import bridge
import limits

moto_delete_object = S3Backend.delete_object

REASONS = {
    "ObjectCreated:Put": {"reason": "PutObject"},
    "ObjectCreated:Post": {"reason": "POST Object"},
    "ObjectCreated:Copy": {"reason": "CopyObject"},
    "ObjectCreated:CompleteMultipartUpload": {"reason": "CompleteMultipartUpload"},
    "ObjectRemoved:Delete": {"reason": "DeleteObject", "deletion-type": "Permanently Deleted"},
    "ObjectRemoved:DeleteMarkerCreated": {"reason": "DeleteObject", "deletion-type": "Delete Marker Created"},
}


def now():
    return datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def request_id():
    return uuid.uuid4().hex[:16].upper()


def send_event(account_id, event_name, bucket, key):
    """Replaces moto's function, which also reports the internal steps of an upload."""
    name = event_name.value.removeprefix("s3:")
    is_multipart_step = name == "ObjectCreated:Put" and key.multipart
    is_tagging_step = name == "ObjectTagging:Put" and "tagging" not in flask.request.args
    if is_multipart_step or is_tagging_step or name == "ObjectRemoved:Delete":  # delete_object reports deletions
        return
    fields = {"size": key.size, "eTag": key.etag.strip('"')}
    notify(bucket, name, key.name, fields | ({"versionId": key.version_id} if bucket.is_versioned else {}))


def delete_object(backend, bucket_name, key_name, version_id=None, bypass=False):
    deleted, headers = moto_delete_object(backend, bucket_name, key_name, version_id, bypass)
    if deleted:
        version = headers.get("version-id")
        name = "ObjectRemoved:DeleteMarkerCreated" if version and version_id is None else "ObjectRemoved:Delete"
        notify(backend.get_bucket(bucket_name), name, key_name, {"versionId": version} if version else {})
    return deleted, headers


def notify(bucket, name, key, fields):
    """Sends an event when the request has finished, because moto sets an object's metadata last."""
    configuration = bucket.notification_configuration
    if configuration is None:
        return
    fields = fields | {"sequencer": f"{time.time_ns():018X}"}

    @flask.after_this_request
    def send(response):
        for target in configuration.queue + configuration.topic:
            if target.matches("s3:" + name, key):
                with bridge.logging_failure(target.arn):
                    deliver(target.arn, {"Records": [record(bucket, target, name, key, fields)]})
        if configuration.event_bridge is not None:
            event = bus_event(bucket, name, key, fields)
            for rule in list(events_backends[bucket.account_id][bucket.region_name].event_buses["default"].rules.values()):
                rule.send_to_targets(event, transform_input=False)
        return response


def deliver(arn, event):
    bridge.deliver(arn, json.dumps(event, separators=(",", ":")), Subject="Amazon S3 Notification" if ":sns:" in arn else None)


def record(bucket, target, name, key, fields):
    return {
        "eventVersion": "2.1",
        "eventSource": "aws:s3",
        "awsRegion": bucket.region_name,
        "eventTime": now(),
        "eventName": name,
        "userIdentity": {"principalId": "AWS:" + bucket.account_id},
        "requestParameters": {"sourceIPAddress": "127.0.0.1"},
        "responseElements": {"x-amz-request-id": request_id(), "x-amz-id-2": uuid.uuid4().hex},
        "s3": {
            "s3SchemaVersion": "1.0",
            "configurationId": target.id,
            "bucket": {"name": bucket.name, "ownerIdentity": {"principalId": bucket.account_id}, "arn": bucket.arn},
            "object": {"key": urllib.parse.quote_plus(key, safe="/"), **fields},
        },
    }


def bus_event(bucket, name, key, fields):
    renamed = {"eTag": "etag", "versionId": "version-id"}
    return {
        "version": "0",
        "id": str(uuid.uuid4()),
        "detail-type": notifications._detail_type("s3:" + name),
        "source": "aws.s3",
        "account": bucket.account_id,
        "time": time.time(),
        "region": bucket.region_name,
        "resources": [bucket.arn],
        "detail": {
            "version": "0",
            "bucket": {"name": bucket.name},
            "object": {"key": key, **{renamed.get(field, field): value for field, value in fields.items()}},
            "request-id": request_id(),
            "requester": bucket.account_id,
            "source-ip-address": "127.0.0.1",
            **REASONS.get(name, {}),
        },
    }


def send_test_event(account_id, bucket):
    """Runs when a bucket's notifications have been set."""
    configuration, subject = bucket.notification_configuration, f"the bucket {bucket.name}"
    targets = configuration.queue + configuration.topic
    if configuration.cloud_function:
        limits.warn(subject, limits.ONLY_QUEUES_INVOKE)
    if any(re.search("Lifecycle|Replication|Tiering|Redundancy", name) for target in targets for name in target.events):
        limits.warn(subject, "lifecycle, replication and storage class events never occur")
    for arn in {target.arn for target in targets}:
        event = {"Service": "Amazon S3", "Event": "s3:TestEvent", "Time": now(), "Bucket": bucket.name}
        with bridge.logging_failure(arn):
            deliver(arn, event | {"RequestId": request_id(), "HostId": uuid.uuid4().hex})


def install():
    notifications.send_event = send_event
    notifications.send_test_event = send_test_event
    S3Backend.delete_object = delete_object
    # moto leaves this setting out of its response, so Terraform would apply it again and again.
    end = "</NotificationConfiguration>"
    setting = "{% if config.event_bridge is not none %}<EventBridgeConfiguration/>{% endif %}"
    responses.S3_GET_BUCKET_NOTIFICATION_CONFIG = responses.S3_GET_BUCKET_NOTIFICATION_CONFIG.replace(end, setting + end)
