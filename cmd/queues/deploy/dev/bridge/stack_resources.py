"""The resource types of CloudFormation stacks.

Queues, topics and subscriptions are created in Queues. Functions and mappings go through the same methods
of moto as calls of the Lambda API do. Most other types are left to moto.
"""

import base64
import contextlib
import copy
import hashlib
import io
import json
import logging
import zipfile

from moto.awslambda.exceptions import UnknownFunctionException
from moto.awslambda.models import lambda_backends
from moto.cloudformation import models, parsing
from moto.cloudformation.exceptions import UnformattedGetAttTemplateException, ValidationError
from moto.s3.models import s3_backends
from moto.utilities.utils import get_partition

import bridge
import limits

log = logging.getLogger("bridge")

# The exceptions with which moto fails on a valid definition that it does not expect.
MOTO_BUGS = (AttributeError, LookupError, NotImplementedError, TypeError)


def as_text(value):
    return value if isinstance(value, str) else json.dumps(value)


def is_true(value):
    return as_text(value).lower() == "true"


def service_of(kind):
    return kind.split("::")[1].lower() if kind.startswith("AWS::") else "cloudformation"


class Resource:
    """A resource of a stack. Subclasses add create, which returns the value of Ref, and usually update and delete."""

    identity = ()  # the properties whose change replaces the resource
    outputs = {}  # the values of Fn::GetAtt
    existed = False  # the resource is older than the stack, so a rollback must keep it

    def __init__(self, resources, logical_id, kind, properties):
        self.resources, self.account, self.region = resources, resources["AWS::AccountId"], resources["AWS::Region"]
        self.logical_resource_id, self.cf_resource_type, self.properties = logical_id, kind, properties
        self.generated_name = parsing.generate_resource_name(kind, resources["AWS::StackName"], logical_id)
        self.physical_resource_id = self.create()

    def __str__(self):
        return f"{self.logical_resource_id} ({self.cf_resource_type}) in the stack {self.resources['AWS::StackName']}"

    def stable_name(self, length):
        """Returns a name like generated_name that is the same after a restart, so that the stack finds its messages again."""
        stack = self.resources["AWS::StackName"]
        suffix = hashlib.sha256(f"{stack}/{self.logical_resource_id}".encode()).hexdigest()[:12].upper()
        return f"{stack}-{self.logical_resource_id}"[: length - len(suffix) - 1] + f"-{suffix}"

    def key(self):
        return self.cf_resource_type, self.physical_resource_id

    def is_replaced_by(self, properties):
        return any(self.properties.get(key) != properties.get(key) for key in self.identity)

    def change(self, properties):
        old = self.properties
        if properties != old:
            limits.check(service_of(self.cf_resource_type), str(self), json.dumps(properties))
            self.properties = properties  # also after a failure, so that the rollback undoes a partial update
            self.update(old)

    def update(self, old):
        log.warning("the update did not change %s; delete the stack and create it again", self)

    def delete(self):
        pass

    def get_cfn_attribute(self, name):
        if name not in self.outputs:
            raise UnformattedGetAttTemplateException()
        return self.outputs[name]

    @property
    def functions(self):
        return lambda_backends[self.account][self.region]

    @property
    def buckets(self):
        return s3_backends[self.account][get_partition(self.region)]


class Ignored(Resource):
    """A resource that would have no effect here, such as a policy. References to it get a placeholder."""

    def create(self):
        return self.generated_name

    def update(self, old):
        pass

    def get_cfn_attribute(self, name):
        return self.generated_name


class Unsupported(Ignored):
    def create(self):
        log.warning("%s is skipped, because moto cannot create it", self)
        return super().create()


class InMoto(Resource):
    """A resource that one of moto's classes implements."""

    @property
    def identity(self):
        return (parsing.resource_name_property_from_type(self.cf_resource_type),)

    def arguments(self):
        name = self.properties.get(self.identity[0], self.generated_name)
        properties = copy.deepcopy(self.properties) | ({"Name": name} if self.cf_resource_type == "AWS::SSM::Parameter" else {})
        return name, {"Type": self.cf_resource_type, "Properties": properties}, self.account, self.region

    def create(self):
        self.model = parsing.get_model_map()[self.cf_resource_type]
        self.instance = self.model.create_from_cloudformation_json(
            *self.arguments(), LogicalId=self.logical_resource_id, StackId=self.resources.stack_id, ResourceType=self.cf_resource_type
        )
        return getattr(self.instance, "physical_resource_id", self.arguments()[0])

    def update(self, old):
        updated = None
        # moto would update a bus by deleting it with its rules.
        if self.cf_resource_type != "AWS::Events::EventBus":
            with contextlib.suppress(*MOTO_BUGS):
                updated = self.model.update_from_cloudformation_json(self.instance, *self.arguments())
        if updated is None:
            return super().update(old)
        self.instance = updated
        self.physical_resource_id = getattr(updated, "physical_resource_id", self.physical_resource_id)

    def delete(self):
        try:
            self.resources._delete_resource(self.instance, self.arguments()[1])
        except MOTO_BUGS as error:
            log.warning("moto could not delete %s: %r", self, error)

    def get_cfn_attribute(self, name):
        try:
            return self.instance.get_cfn_attribute(name)
        except (UnformattedGetAttTemplateException, *MOTO_BUGS):
            log.warning("the attribute %s of %s is a placeholder, because moto does not provide it", name, self)
            return self.generated_name


class Bucket(InMoto):
    """Adds NotificationConfiguration, which moto ignores in templates."""

    def create(self):
        name = super().create()
        self.set_notifications({})
        return name

    def update(self, old):
        self.set_notifications(old)
        if {**old, "NotificationConfiguration": None} != {**self.properties, "NotificationConfiguration": None}:
            super().update(old)

    def set_notifications(self, old):
        configuration = self.properties.get("NotificationConfiguration")
        if configuration != old.get("NotificationConfiguration"):
            self.instance.set_notification_configuration(notification_configuration(configuration or {}))


class BucketNotifications(Resource):
    """The custom resource with which the CDK sets a bucket's notifications."""

    identity = ("BucketName",)
    targets = ()

    def create(self):
        self.update({})
        return self.generated_name

    def update(self, old):
        self.replace_targets(self.properties["NotificationConfiguration"])

    def delete(self):
        if self.properties["BucketName"] in self.buckets.buckets:
            self.replace_targets({})

    def replace_targets(self, configuration):
        """Keeps the targets that other stacks have added to the bucket."""
        bucket = self.buckets.get_bucket(self.properties["BucketName"])
        before = bucket.notification_configuration
        bucket.set_notification_configuration(notification_configuration(configuration))
        after, previous = bucket.notification_configuration, self.targets
        self.targets = after.queue + after.topic + after.cloud_function
        if before:
            for kind in ("queue", "topic", "cloud_function"):
                getattr(after, kind).extend(target for target in getattr(before, kind) if target not in previous)
            if after.event_bridge is None and not is_true(self.properties.get("Managed", True)):
                after.event_bridge = before.event_bridge


class AutoDeleteObjects(Ignored):
    """The custom resource with which the CDK empties a bucket before deleting it."""

    def delete(self):
        bucket = self.buckets.buckets.get(self.properties["BucketName"])
        # As on AWS, a bucket that stays in the stack keeps its objects.
        is_kept = any(isinstance(other, Bucket) and other.instance is bucket for other in self.resources._parsed_resources.values())
        if bucket and not is_kept:
            bucket.keys.clear()


def notification_configuration(configuration):
    """Converts notifications to moto's form, from the form of templates or of the S3 API."""

    def convert(kind, *lists):
        for target in (target for name in lists for target in configuration.get(name, [])):
            arn = next(target[key] for key in ("Queue", "QueueArn", "Topic", "TopicArn", "Function", "LambdaFunctionArn") if key in target)
            key_filter = target.get("Filter", {})
            rules = key_filter.get("S3Key", {}).get("Rules") or key_filter.get("Key", {}).get("FilterRules", [])
            rules = [{"Name": rule["Name"].lower(), "Value": rule["Value"]} for rule in rules]
            yield {kind: arn, "Event": target.get("Events") or [target["Event"]], "Filter": rules and {"S3Key": {"FilterRule": rules}}}

    return {
        "QueueConfiguration": list(convert("Queue", "QueueConfigurations")),
        "TopicConfiguration": list(convert("Topic", "TopicConfigurations")),
        "CloudFunctionConfiguration": list(convert("CloudFunction", "LambdaConfigurations", "LambdaFunctionConfigurations")),
        "EventBridgeConfiguration": configuration.get("EventBridgeConfiguration"),
    }


class InQueues(Resource):
    """A queue, topic or subscription. Subclasses add set_attributes."""

    service = "sns"
    other_properties = ()  # the properties besides identity that are not attributes in the API
    defaults = {}  # the values that reset removed attributes, unless "" does
    known = set()  # the physical IDs that stacks have had since moto started

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.known.add(self.physical_resource_id)

    @property
    def client(self):
        return bridge.client(self.service, self.account, self.region)

    def attributes(self, properties):
        return {key: as_text(value) for key, value in properties.items() if key not in self.identity + self.other_properties}

    def update(self, old):
        before, after = self.attributes(old), self.attributes(self.properties)
        changes = {key: self.defaults.get(key, "") for key in before} | after
        self.set_attributes({key: value for key, value in changes.items() if value != before.get(key)})

    def adopt(self, physical_id, attributes):
        """Applies the template to an existing resource. With PERSISTENCE=1, a resource outlives moto's record of its stack."""
        self.existed, self.physical_resource_id = True, physical_id
        log.warning("%s takes over %s, which already exists; deleting the stack will delete it", self, physical_id)
        if physical_id not in self.known:  # otherwise two resources claim it, and different attributes must fail
            InQueues.update(self, {key: attributes[key] for key in ("FilterPolicy", "RawMessageDelivery", "RedrivePolicy") if key in attributes})

    def name_and_attributes(self):
        """Returns the arguments that create a queue or topic. moto's generated names ignore FIFO and the length limit."""
        name_property, fifo_property = self.identity
        fifo = is_true(self.properties.get(fifo_property))
        name = self.properties.get(name_property, self.stable_name(75) + (".fifo" if fifo else ""))
        return name, self.attributes(self.properties) | ({fifo_property: "true"} if fifo else {})


def tags(properties):
    return {tag["Key"]: as_text(tag["Value"]) for tag in properties.get("Tags", [])}


class Queue(InQueues):
    service = "sqs"
    identity = ("QueueName", "FifoQueue")
    other_properties = ("Tags",)
    defaults = {
        "ContentBasedDeduplication": "false",
        "DeduplicationScope": "queue",
        "DelaySeconds": "0",
        "FifoThroughputLimit": "perQueue",
        "KmsDataKeyReusePeriodSeconds": "300",
        "MaximumMessageSize": "1048576",
        "MessageRetentionPeriod": "345600",
        "ReceiveMessageWaitTimeSeconds": "0",
        "SqsManagedSseEnabled": "true",
        "VisibilityTimeout": "30",
    }

    def create(self):
        name, attributes = self.name_and_attributes()
        for url in self.client.list_queues(QueueNamePrefix=name).get("QueueUrls", []):
            if url.endswith("/" + name):
                self.adopt(url, self.client.get_queue_attributes(QueueUrl=url, AttributeNames=["All"])["Attributes"])
        url = self.client.create_queue(QueueName=name, Attributes=attributes, tags=tags(self.properties))["QueueUrl"]
        arn = self.client.get_queue_attributes(QueueUrl=url, AttributeNames=["QueueArn"])["Attributes"]["QueueArn"]
        self.outputs = {"Arn": arn, "QueueName": name, "QueueUrl": url}
        return url

    def update(self, old):
        super().update(old)
        if removed := tags(old).keys() - tags(self.properties).keys():
            self.client.untag_queue(QueueUrl=self.physical_resource_id, TagKeys=list(removed))
        if tags(self.properties):
            self.client.tag_queue(QueueUrl=self.physical_resource_id, Tags=tags(self.properties))

    def set_attributes(self, attributes):
        if attributes:
            self.client.set_queue_attributes(QueueUrl=self.physical_resource_id, Attributes=attributes)

    def delete(self):
        with contextlib.suppress(self.client.exceptions.QueueDoesNotExist):
            self.client.delete_queue(QueueUrl=self.physical_resource_id)


class Topic(InQueues):
    identity = ("TopicName", "FifoTopic")
    other_properties = ("Tags", "Subscription", "DeliveryStatusLogging")
    defaults = {"ContentBasedDeduplication": "false", "SignatureVersion": "1", "TracingConfig": "PassThrough"}

    def create(self):
        name, attributes = self.name_and_attributes()
        arn = f"arn:{get_partition(self.region)}:sns:{self.region}:{self.account}:{name}"
        with contextlib.suppress(self.client.exceptions.NotFoundException):
            self.adopt(arn, self.client.get_topic_attributes(TopicArn=arn)["Attributes"])
        arn = self.client.create_topic(Name=name, Attributes=attributes)["TopicArn"]
        self.outputs = {"TopicArn": arn, "TopicName": name}
        self.subscriptions = {}  # ARNs by protocol and endpoint
        self.set_tags_and_subscriptions(arn, {})
        return arn

    def update(self, old):
        super().update(old)
        self.set_tags_and_subscriptions(self.physical_resource_id, old)

    def set_tags_and_subscriptions(self, arn, old):
        if removed := tags(old).keys() - tags(self.properties).keys():
            self.client.untag_resource(ResourceArn=arn, TagKeys=list(removed))
        if tags(self.properties):
            self.client.tag_resource(ResourceArn=arn, Tags=[{"Key": key, "Value": value} for key, value in tags(self.properties).items()])
        wanted = {(entry["Protocol"].lower(), entry["Endpoint"]) for entry in self.properties.get("Subscription", [])}
        for protocol, endpoint in wanted - self.subscriptions.keys():
            response = self.client.subscribe(TopicArn=arn, Protocol=protocol, Endpoint=endpoint, ReturnSubscriptionArn=True)
            self.subscriptions[protocol, endpoint] = response["SubscriptionArn"]
        for key in self.subscriptions.keys() - wanted:
            unsubscribe(self.client, self.subscriptions.pop(key))

    def set_attributes(self, attributes):
        for name, value in attributes.items():
            self.client.set_topic_attributes(TopicArn=self.physical_resource_id, AttributeName=name, AttributeValue=value)

    def delete(self):
        self.client.delete_topic(TopicArn=self.physical_resource_id)


class Subscription(InQueues):
    identity = ("TopicArn", "Protocol", "Endpoint")
    other_properties = ("Region",)
    defaults = {"FilterPolicyScope": "MessageAttributes", "RawMessageDelivery": "false"}

    @property
    def client(self):
        return bridge.client("sns", self.account, self.properties.get("Region", self.region))

    def create(self):
        for each in self.client.get_paginator("list_subscriptions_by_topic").paginate(TopicArn=self.properties["TopicArn"]).search("Subscriptions"):
            arn = each["SubscriptionArn"]  # "PendingConfirmation" until it is confirmed
            if (each["Protocol"], each["Endpoint"]) == (self.properties["Protocol"].lower(), self.properties["Endpoint"]) and arn.startswith("arn:"):
                self.adopt(arn, self.client.get_subscription_attributes(SubscriptionArn=arn)["Attributes"])
        arn = self.client.subscribe(
            TopicArn=self.properties["TopicArn"],
            Protocol=self.properties["Protocol"].lower(),
            Endpoint=self.properties["Endpoint"],
            Attributes=self.attributes(self.properties),
            ReturnSubscriptionArn=True,
        )["SubscriptionArn"]
        self.outputs = {"Arn": arn}
        return arn

    def set_attributes(self, attributes):
        # A nested filter policy is valid only while the scope is the body.
        for name in sorted(attributes, reverse=attributes.get("FilterPolicyScope") == "MessageBody"):
            self.client.set_subscription_attributes(SubscriptionArn=self.physical_resource_id, AttributeName=name, AttributeValue=attributes[name])

    def delete(self):
        unsubscribe(self.client, self.physical_resource_id)


def unsubscribe(client, arn):
    with contextlib.suppress(client.exceptions.NotFoundException):
        client.unsubscribe(SubscriptionArn=arn)


def typed(value, name=None):
    """Converts the numbers and booleans among Lambda's properties, which templates may give as strings."""
    if isinstance(value, dict) and name not in ("Environment", "Code"):
        return {key: typed(item, key) for key, item in value.items()}
    if name in ("BatchSize", "MaximumBatchingWindowInSeconds", "MaximumConcurrency", "MemorySize", "ReservedConcurrentExecutions", "Timeout"):
        return int(value)
    return is_true(value) if name == "Enabled" else value


class Function(Resource):
    identity = ("FunctionName",)

    def configuration(self):
        properties = {"Description": "", "Layers": [], "MemorySize": 128, "Timeout": 3, **typed(self.properties)}
        variables = properties.get("Environment", {}).get("Variables", {})
        return properties | {"Environment": {"Variables": {key: as_text(value) for key, value in variables.items()}}, "Tags": tags(properties)}

    def code(self):
        if not isinstance(self.properties.get("Code"), dict):
            raise ValidationError(message='Code must be inline or in a bucket; upload it with "aws cloudformation package"')
        code = dict(self.properties["Code"])
        if "ZipFile" in code:
            archive = io.BytesIO()
            with zipfile.ZipFile(archive, "w") as files:
                files.writestr("index.js" if self.properties["Runtime"].startswith("nodejs") else "index.py", code["ZipFile"])
            code["ZipFile"] = base64.b64encode(archive.getvalue())
        return code

    def create(self):
        name = self.properties.get("FunctionName", self.stable_name(64))
        function = self.functions.create_function(self.configuration() | {"FunctionName": name, "Code": self.code()})
        self.outputs = {"Arn": function.function_arn}
        return name

    def update(self, old):
        self.functions.update_function_configuration(self.physical_resource_id, None, self.configuration())
        if any(old.get(key) != self.properties.get(key) for key in ("Code", "Runtime")):
            self.functions.update_function_code(self.physical_resource_id, None, self.code())

    def delete(self):
        with contextlib.suppress(UnknownFunctionException):
            self.functions.delete_function(self.physical_resource_id)


class Layer(Ignored):
    """A layer. The function that uses it gets a warning when it starts."""

    def create(self):
        return f"arn:{get_partition(self.region)}:lambda:{self.region}:{self.account}:layer:{self.logical_resource_id}:1"


class Version(Resource):
    """A version, which is deleted with its function."""

    identity = ("FunctionName", "Description", "CodeSha256")

    def create(self):
        version = self.functions.publish_version(self.properties["FunctionName"], self.properties.get("Description", ""))
        self.outputs = {"Version": str(version.version), "FunctionArn": version.function_arn}
        return version.function_arn


class Alias(Resource):
    identity = ("FunctionName", "Name")

    def arguments(self):
        function = self.properties["FunctionName"].split(":function:")[-1]
        return self.properties["Name"], function, as_text(self.properties["FunctionVersion"]), self.properties.get("Description", ""), None

    def create(self):
        self.outputs = {"AliasArn": self.functions.create_alias(*self.arguments()).arn}
        return self.outputs["AliasArn"]

    def update(self, old):
        self.functions.update_alias(*self.arguments())

    def delete(self):
        with contextlib.suppress(UnknownFunctionException):
            self.functions.delete_alias(*self.arguments()[:2])


class Mapping(Resource):
    identity = ("EventSourceArn",)
    defaults = {"BatchSize": 10, "Enabled": True, "FilterCriteria": {}, "FunctionResponseTypes": [], "MaximumBatchingWindowInSeconds": 0}

    def create(self):
        mapping = self.functions.create_event_source_mapping(typed(self.properties) | {"Tags": tags(self.properties)})
        self.outputs = {"Id": mapping.uuid, "EventSourceMappingArn": mapping.arn}
        return mapping.uuid

    def update(self, old):
        self.functions.update_event_source_mapping(self.physical_resource_id, self.defaults | typed(self.properties))

    def delete(self):
        self.functions.delete_event_source_mapping(self.physical_resource_id)


class NestedStack(Resource):
    """A nested stack. moto would update it by deleting it, with its queues' messages."""

    def arguments(self):
        template = models.get_stack_from_s3_url(self.properties["TemplateURL"], self.account, get_partition(self.region))
        return {"template": template, "parameters": {key: as_text(value) for key, value in self.properties.get("Parameters", {}).items()}}

    def create(self):
        self.stack = models.cloudformation_backends[self.account][self.region].create_stack(self.stable_name(128), **self.arguments())
        return self.stack.stack_id

    def change(self, properties):
        self.properties = properties
        self.stack.update(**self.arguments())  # the template can change under the same URL

    def delete(self):
        self.stack.backend.delete_stack(self.stack.stack_id)

    @property
    def outputs(self):
        return {"Outputs." + output["OutputKey"]: output["OutputValue"] for output in self.stack.outputs or []}


TYPES = {
    "AWS::CDK::Metadata": Ignored,
    "AWS::CloudFormation::Stack": NestedStack,
    "AWS::Lambda::Alias": Alias,
    "AWS::Lambda::EventSourceMapping": Mapping,
    "AWS::Lambda::Function": Function,
    "AWS::Lambda::LayerVersion": Layer,
    "AWS::Lambda::Permission": Ignored,
    "AWS::Lambda::Version": Version,
    "AWS::S3::Bucket": Bucket,
    "AWS::S3::BucketPolicy": Ignored,
    "AWS::SNS::Subscription": Subscription,
    "AWS::SNS::Topic": Topic,
    "AWS::SNS::TopicInlinePolicy": Ignored,
    "AWS::SNS::TopicPolicy": Ignored,
    "AWS::SQS::Queue": Queue,
    "AWS::SQS::QueueInlinePolicy": Ignored,
    "AWS::SQS::QueuePolicy": Ignored,
    "Custom::S3AutoDeleteObjects": AutoDeleteObjects,
    "Custom::S3BucketNotifications": BucketNotifications,
}


def create(resources, logical_id, kind, properties):
    """Creates a resource. A type that moto lacks or fails on is skipped, because the stack's queues are still useful."""
    arguments = resources, logical_id, kind, properties
    resource = None
    if kind in TYPES:
        resource = TYPES[kind](*arguments)
    elif kind.startswith("AWS::ApiGateway"):
        resource = Ignored(*arguments)
    elif kind in parsing.get_model_map():
        with contextlib.suppress(*MOTO_BUGS):
            resource = InMoto(*arguments)
    resource = resource or Unsupported(*arguments)
    limits.check(service_of(kind), str(resource), json.dumps(properties))
    return resource
