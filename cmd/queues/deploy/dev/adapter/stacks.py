"""Creates the queues, topics and subscriptions of CloudFormation stacks in Queues. MiniStack does the rest."""

import contextlib
import functools
import json
import logging
import re

from botocore.exceptions import ClientError
from ministack.core import responses
from ministack.services import lambda_svc, scheduler
from ministack.services.cloudformation import changesets, custom_resource, engine, helpers, provisioners
from ministack.services.cloudformation import stacks as deployments

import delivery
import like_localstack
import triggers

log = logging.getLogger("adapter")

NOT_ATTRIBUTES = set("DeliveryStatusLogging Endpoint FifoQueue FifoTopic Protocol QueueName Region Subscription Tags TopicArn TopicName".split())
# The values that reset removed attributes, unless "" does.
DEFAULTS = {
    "ContentBasedDeduplication": "false",
    "DeduplicationScope": "queue",
    "DelaySeconds": "0",
    "FifoThroughputLimit": "perQueue",
    "FilterPolicyScope": "MessageAttributes",
    "KmsDataKeyReusePeriodSeconds": "300",
    "MaximumMessageSize": "1048576",
    "MessageRetentionPeriod": "345600",
    "RawMessageDelivery": "false",
    "ReceiveMessageWaitTimeSeconds": "0",
    "SignatureVersion": "1",
    "SqsManagedSseEnabled": "true",
    "TracingConfig": "PassThrough",
    "VisibilityTimeout": "30",
}

# The physical IDs of resources that existed before their stack, as they do after a container with PERSISTENCE=1
# was killed. Stacks use them, but never delete them, because a rollback would lose their messages.
adopted = set()


def as_text(value):
    return value if isinstance(value, str) else json.dumps(value)


def changes(old, new):
    """Returns the attributes to set when the properties change from old to new."""
    wanted = {key: DEFAULTS.get(key, "") for key in old} | new
    return {key: as_text(value) for key, value in wanted.items() if key not in NOT_ATTRIBUTES and value != old.get(key)}


def tags(properties):
    return {tag["Key"]: as_text(tag["Value"]) for tag in properties.get("Tags", []) if not tag["Key"].startswith("aws:")}


def name_and_type(kind, properties, generated_name):
    """Returns the name of a queue or topic, and the attributes that only its creation can set."""
    is_fifo = as_text(properties.get("Fifo" + kind)).lower() == "true"
    return properties.get(kind + "Name", generated_name + ".fifo" * is_fifo), {"Fifo" + kind: "true"} if is_fifo else {}


def adopt(physical_id):
    adopted.add(physical_id)
    return physical_id


def apply_queue(url, old, new, generated_name):
    """Creates a queue if url is None, and otherwise updates it. It returns the values of Ref and Fn::GetAtt."""
    client = delivery.client("sqs")
    name, fixed = name_and_type("Queue", new, generated_name)
    with contextlib.suppress(client.exceptions.QueueDoesNotExist):
        url = url or adopt(client.get_queue_url(QueueName=name)["QueueUrl"])
    if not url:
        url = client.create_queue(QueueName=name, Attributes=changes(old, new) | fixed)["QueueUrl"]
        adopted.discard(url)
    elif changes(old, new):
        client.set_queue_attributes(QueueUrl=url, Attributes=changes(old, new))
    if tags(old):
        client.untag_queue(QueueUrl=url, TagKeys=list(tags(old)))
    if tags(new):
        client.tag_queue(QueueUrl=url, Tags=tags(new))
    arn = client.get_queue_attributes(QueueUrl=url, AttributeNames=["QueueArn"])["Attributes"]["QueueArn"]
    return url, {"Arn": arn, "QueueName": arn.split(":")[5], "QueueUrl": url}


def apply_topic(arn, old, new, generated_name):
    client = delivery.client("sns")
    name, fixed = name_and_type("Topic", new, generated_name)
    existing = client.get_paginator("list_topics").paginate().search("Topics[].TopicArn")
    arn = arn or next((adopt(each) for each in existing if each.endswith(":" + name)), None)
    if not arn:
        arn = client.create_topic(Name=name, Attributes=changes(old, new) | fixed)["TopicArn"]
        adopted.discard(arn)
    else:
        for key, value in changes(old, new).items():
            client.set_topic_attributes(TopicArn=arn, AttributeName=key, AttributeValue=value)
    if tags(old):
        client.untag_resource(ResourceArn=arn, TagKeys=list(tags(old)))
    if tags(new):
        client.tag_resource(ResourceArn=arn, Tags=[{"Key": key, "Value": value} for key, value in tags(new).items()])
    for each in old.get("Subscription", []):
        if each not in new.get("Subscription", []) and (subscription := find_subscription(arn, each)):
            client.unsubscribe(SubscriptionArn=subscription)
    for each in new.get("Subscription", []):
        client.subscribe(TopicArn=arn, Protocol=each["Protocol"].lower(), Endpoint=each["Endpoint"])
    return arn, {"TopicArn": arn, "TopicName": arn.split(":")[5]}


def client_of(arn):
    """Returns a client for a topic or subscription, which may be in another region than its stack."""
    return delivery.client_in("sns", arn.split(":")[3], responses.get_account_id())


def find_subscription(topic, properties):
    for each in client_of(topic).get_paginator("list_subscriptions_by_topic").paginate(TopicArn=topic).search("Subscriptions"):
        is_confirmed = each["SubscriptionArn"].startswith("arn:")
        if is_confirmed and (each["Protocol"], each["Endpoint"]) == (properties["Protocol"].lower(), properties["Endpoint"]):
            return each["SubscriptionArn"]
    return None


def apply_subscription(arn, old, new, generated_name):
    client = client_of(new["TopicArn"])
    if not arn and (arn := find_subscription(new["TopicArn"], new)):
        current = client.get_subscription_attributes(SubscriptionArn=adopt(arn))["Attributes"]
        old = {key: current[key] for key in ("FilterPolicy", "FilterPolicyScope", "RawMessageDelivery", "RedrivePolicy") if key in current}
    changed = changes(old, new)
    if not arn:
        target = {"TopicArn": new["TopicArn"], "Protocol": new["Protocol"].lower(), "Endpoint": new["Endpoint"]}
        arn = client.subscribe(**target, Attributes=changed, ReturnSubscriptionArn=True)["SubscriptionArn"]
    else:
        # A nested filter policy is valid only while the scope is the body.
        for key in sorted(changed, reverse=changed.get("FilterPolicyScope") == "MessageBody"):
            # SNS rejects an empty redrive policy, and removes the policy if the value is absent.
            value = {} if (key, changed[key]) == ("RedrivePolicy", "") else {"AttributeValue": changed[key]}
            client.set_subscription_attributes(SubscriptionArn=arn, AttributeName=key, **value)
    return arn, {"Arn": arn}


def remove_subscription(arn: str) -> None:
    """Unsubscribes. SNS cannot remove a pending subscription, so that only leaves its stack, as on AWS."""
    try:
        client_of(arn).unsubscribe(SubscriptionArn=arn)
    except ClientError as error:
        if "pending confirmation" not in error.response["Error"]["Message"]:
            raise


def handlers(apply, remove, *identity):
    """Returns MiniStack's description of a resource type. A change to a property in identity replaces the resource."""

    def create(logical_id, new, stack):
        return apply(None, {}, new, provisioners._physical_name(stack, logical_id, max_len=75))

    def update(physical_id, old, new, stack, logical_id):
        before, after = ([properties.get(key) for key in identity] for properties in (old, new))
        return provisioners._rename_replacement(physical_id, old, new, stack, logical_id, after, before, create, delete) or apply(physical_id, old, new, "")

    def delete(physical_id, properties):
        if physical_id in adopted:
            return log.warning("%s is not deleted, because it existed before its stack", physical_id)
        try:
            remove(physical_id)
        except ClientError as error:
            if not re.search("NonExistentQueue|QueueDoesNotExist|NotFound", error.response["Error"]["Code"]):
                raise

    return {"create": create, "update": update, "delete": delete, "update_with_logical_id": True}


def skip(kind, logical_id, stack, reason):
    log.warning("%s (%s) in the stack %s is skipped, because %s", logical_id, kind, stack, reason)
    return provisioners._physical_name(stack, logical_id), {}


class EveryType(dict):
    """The handlers of resource types. It skips the types that MiniStack lacks, instead of refusing their stack."""

    def __contains__(self, kind):
        return super().__contains__(kind) or re.fullmatch(r"\w+::\w+::\w+", kind) is not None

    def get(self, kind, default=None):
        if super().__contains__(kind) or kind not in self:
            return super().get(kind, default)
        return {"create": lambda logical_id, properties, stack: skip(kind, logical_id, stack, "MiniStack cannot create it"), "delete": lambda *resource: None}


class EveryAttribute(dict):
    """The values of Fn::GetAtt, with a placeholder for each value that MiniStack lacks."""

    def __contains__(self, name):
        return True

    def __missing__(self, name):
        log.warning("the attribute %s of a stack's resource is a placeholder, because MiniStack does not provide it", name)
        return "unknown"


def patch_attributes():
    provision, update = provisioners._provision_resource, provisioners._update_resource
    latest = {}  # MiniStack forgets the attributes of a nested stack's resources during an update

    def remember(kind, physical_id, attributes):
        latest[kind, physical_id] = attributes
        return physical_id, attributes if kind.startswith(("AWS::SQS::", "AWS::SNS::")) else EveryAttribute(attributes)

    def update_and_remember(kind, physical_id, old, new, stack, logical_id=None, attributes=None):
        return remember(kind, *update(kind, physical_id, old, new, stack, logical_id, attributes or latest.get((kind, physical_id))))

    provisioners._provision_resource = deployments._provision_resource = lambda kind, *resource: remember(kind, *provision(kind, *resource))
    provisioners._update_resource = deployments._update_resource = update_and_remember


def patch_custom_resources():
    """Skips a custom resource that fails. The CDK adds several that need layers or SDKs that the image lacks."""
    invoke, execute = custom_resource.invoke_custom_resource, lambda_svc._execute_function_with_config_scope

    def invoke_or_skip(action, logical_id, properties, stack, stack_id, kind, physical_id=None, old_props=None):
        try:
            return invoke(action, logical_id, properties, stack, stack_id, kind, physical_id, old_props)
        except (RuntimeError, ValueError) as error:
            generated_id, attributes = skip(kind, logical_id, stack, f"its {action} request failed: {error}")
            return physical_id or generated_id, attributes

    def execute_and_respond(function, event, *request_id):
        callback = re.search(r"/_ministack/cfn-response/(.+)", str(event.get("ResponseURL"))) if isinstance(event, dict) else None
        if callback and function["config"]["Runtime"].startswith("nodejs"):
            # Node's providers always use HTTPS on port 443. Our runtime redirects AWS's hosts to the server.
            event = event | {"ResponseURL": "https://cloudformation.amazonaws.com" + callback[0]}
        result = execute(function, event, *request_id)
        has_responded = callback and custom_resource._pending.get(callback[1], {}).get("result")
        if callback and result.get("error") and not has_responded:  # MiniStack would wait for an hour
            custom_resource.deliver_response(callback[1], {"Status": "FAILED", "Reason": as_text(result["body"])})
        return result

    custom_resource.invoke_custom_resource = invoke_or_skip
    lambda_svc._execute_function_with_config_scope = execute_and_respond


def complete_function(name, properties):
    function = lambda_svc._functions[name]
    concurrency = properties.get("ReservedConcurrentExecutions")
    function["concurrency"] = None if concurrency is None else int(concurrency)
    function["config"].pop("DeadLetterConfig", None)
    if properties.get("DeadLetterConfig"):
        function["config"]["DeadLetterConfig"] = properties["DeadLetterConfig"]


def complete_schedule(name, properties):
    schedule = scheduler._schedules[f"{properties.get('GroupName', 'default')}/{name}"]
    schedule["ScheduleExpressionTimezone"] = properties.get("ScheduleExpressionTimezone", "UTC")


def apply_ignored_properties(handlers, complete):
    """Calls complete after MiniStack has created or updated a resource, to set the properties that MiniStack ignores."""

    def wrap(handler, position):
        def wrapper(*arguments, **options):
            result = handler(*arguments, **options)
            complete(result[0], arguments[position])
            return result

        return wrapper

    handlers.update(create=wrap(handlers["create"], 1), update=wrap(handlers["update"], 2))


@functools.cache
def install():
    types = provisioners._RESOURCE_HANDLERS
    apply_ignored_properties(types["AWS::Lambda::Function"], complete_function)
    apply_ignored_properties(types["AWS::Scheduler::Schedule"], complete_schedule)
    types["AWS::SQS::Queue"] = handlers(apply_queue, lambda url: delivery.client("sqs").delete_queue(QueueUrl=url), "QueueName", "FifoQueue")
    types["AWS::SNS::Topic"] = handlers(apply_topic, lambda arn: client_of(arn).delete_topic(TopicArn=arn), "TopicName", "FifoTopic")
    types["AWS::SNS::Subscription"] = handlers(apply_subscription, remove_subscription, "TopicArn", "Protocol", "Endpoint")

    def update_mapping(physical_id, old, new, stack):
        # MiniStack would keep removed properties, and a filter that stays deletes messages.
        defaults = {"BatchSize": 10, "Enabled": True, "FilterCriteria": {}, "FunctionResponseTypes": [], "MaximumBatchingWindowInSeconds": 0}
        result = provisioners._lambda_esm_update(physical_id, old, defaults | new, stack)
        triggers.supervisor.reconcile()
        return result

    types["AWS::Lambda::EventSourceMapping"]["update"] = update_mapping
    provisioners._RESOURCE_HANDLERS = EveryType(types)
    patch_attributes()
    patch_custom_resources()

    # MiniStack would report "no changes" when a condition adds or removes a resource.
    resolve_for_diff = changesets._resolve_props_for_diff

    def resolve_with_conditions(template, parameters, *stack):
        conditions = engine._evaluate_conditions(template, parameters)
        absent = {name: each | {"Properties": {"Absent": True}} for name, each in template.get("Resources", {}).items() if not conditions.get(each.get("Condition"), True)}
        return resolve_for_diff(template | {"Resources": template.get("Resources", {}) | absent}, parameters, *stack)

    changesets._resolve_props_for_diff = resolve_with_conditions

    resolve_outputs = deployments._resolve_stack_outputs
    deployments._resolve_stack_outputs = lambda *stack: json.loads(like_localstack.with_local_urls(json.dumps(resolve_outputs(*stack))))

    # MiniStack finds a template only by a path-style URL.
    resolve_document = helpers._resolve_document

    def resolve_in_any_style(parameters, body_key, url_key, label):
        url = re.sub(r"^https?://(?!s3\.)([^/]+?)\.s3[.-][^/]+", r"http://s3/\1", helpers._p(parameters, url_key))
        return resolve_document(parameters | {url_key: [url]}, body_key, url_key, label)

    helpers._resolve_document = resolve_in_any_style
