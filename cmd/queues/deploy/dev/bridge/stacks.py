"""Deploys CloudFormation stacks, including SAM templates.

moto serves the API and evaluates intrinsic functions. Its updates compare the text of templates, so they
miss a resource whose parameter, condition or dependency has changed. Here, creation, update, rollback and
deletion are one procedure, Resources.update, which compares evaluated properties.
"""

import dataclasses
import json
import logging
import re
import urllib.parse

import boto3
import yaml
from botocore.exceptions import ClientError
from moto.cloudformation import models, parsing, responses
from moto.cloudformation.exceptions import AlreadyExistsException, CloudFormationError, ValidationError
from moto.core.exceptions import ServiceException
from moto.core.responses import EmptyResult
from moto.s3.models import s3_backends
from moto.ssm.models import ssm_backends
from werkzeug.exceptions import HTTPException

import stack_resources
from like_localstack import bucket_in_host

log = logging.getLogger("bridge")
Backend, Response = models.CloudFormationBackend, responses.CloudFormationResponse
moto_create_change_set = Backend.create_change_set
moto_delete_stack = Backend.delete_stack
moto_summary = responses.get_template_summary_response_from_template
moto_reject_unchanged = Response._validate_different_update

EMPTY = {"Resources": {}}


@dataclasses.dataclass
class Deployed:
    """A resource that exists, and the evaluated definition that it was deployed from."""

    resource: stack_resources.Resource
    definition: dict


class Resources(parsing.ResourceMap):
    """Deploys each resource when the template first refers to it, so dependencies come first."""

    def __init__(self, stack):
        super().__init__(stack.stack_id, stack.name, {}, {}, stack.region_name, stack.account_id, EMPTY, stack.backend.exports)
        self.pseudo_parameters = dict(self._parsed_resources)
        self.deployed = {}  # by logical ID, with dependencies first
        self.replaced = {}  # by logical ID, until the update has succeeded

    def update(self, template, parameters):
        """Creates and changes resources to match the template. It deletes nothing."""
        self._template, self._resource_json_map = template, template["Resources"]
        self.input_parameters, self.resolved_parameters = parameters, {}
        self._parsed_resources = dict(self.pseudo_parameters)
        self.load_mapping()
        self.transform_mapping()
        self.load_parameters()
        self.load_conditions()
        for logical_id in self._resource_json_map:
            self[logical_id]

    def __getitem__(self, logical_id):
        if logical_id not in self._parsed_resources:
            if logical_id not in self._resource_json_map:
                raise ValidationError(message=f"Template format error: Unresolved resource dependencies [{logical_id}]")
            self._parsed_resources[logical_id] = self.deploy(logical_id, self._resource_json_map[logical_id])
        return self._parsed_resources[logical_id]

    def deploy(self, logical_id, definition):
        if "Condition" in definition and not self.lazy_condition_map[definition["Condition"]]:
            return None
        dependencies = definition.get("DependsOn", [])
        for dependency in [dependencies] if isinstance(dependencies, str) else dependencies:
            self[dependency]
        definition = parsing.clean_json({**definition, "Metadata": None}, self)
        definition = json.loads(re.sub(r"{{resolve:([\w-]+):([^}:]+)[^}]*}}", self.resolve, json.dumps(definition)))
        kind, properties = definition["Type"], definition.get("Properties", {})
        old = self.deployed.get(logical_id)
        try:
            if old and old.resource.cf_resource_type == kind and not old.resource.is_replaced_by(properties):
                resource = old.resource
                resource.change(properties)
            else:
                resource = stack_resources.create(self, logical_id, kind, properties)
                if old:
                    self.replaced[logical_id] = old
        except Exception as error:
            raise ValidationError(message=f"{logical_id} ({kind}) failed: {reason(error)}") from error
        self.deployed.pop(logical_id, None)
        self.deployed[logical_id] = Deployed(resource, definition)
        return resource

    def parse_ssm_parameter(self, value, value_type):
        if ssm_backends[self._account_id][self._region_name].get_parameter(value) is None:
            raise ValidationError(message=f"Unable to fetch parameters [{value}] from parameter store for this account.")
        return super().parse_ssm_parameter(value, value_type)

    def resolve(self, reference):
        """Returns the value of a dynamic reference, escaped for a JSON string."""
        if reference[1] == "secretsmanager":
            log.warning("the stack %s keeps a reference to Secrets Manager as text", self["AWS::StackName"])
            return reference[0]
        return json.dumps(self.parse_ssm_parameter(reference[2], "String"))[1:-1]

    def clean_up(self, rolling_back=False):
        """Deletes the replaced resources and the resources that the template no longer has. It returns the failures."""
        removed = {key: entry for key, entry in self.deployed.items() if self._parsed_resources.get(key) is not entry.resource}
        in_use = {entry.resource.key() for key, entry in self.deployed.items() if key not in removed}
        obsolete = [(key, entry, "UpdateReplacePolicy") for key, entry in self.replaced.items()]
        obsolete += [(key, entry, "DeletionPolicy") for key, entry in removed.items()]
        self.replaced = {}
        failures = []
        for logical_id, entry, policy in reversed(obsolete):
            retained = entry.resource.existed if rolling_back else entry.definition.get(policy, "").startswith("Retain")
            try:
                if not retained and entry.resource.key() not in in_use:
                    entry.resource.delete()
                if removed.get(logical_id) is entry:
                    del self.deployed[logical_id]
            except Exception as error:
                failures.append(f"{logical_id} could not be deleted: {reason(error)}")
                log.warning("in the stack %s, %s", self["AWS::StackName"], failures[-1])
        return failures

    def roll_back(self, template, parameters):
        for logical_id, old in self.replaced.items():
            self.replaced[logical_id], self.deployed[logical_id] = self.deployed[logical_id], old
        self.update(template, parameters)
        self.clean_up(rolling_back=True)


class Stack(models.Stack):
    __module__ = models.__name__  # moto derives the service from this name
    outputs = None
    exports = ()

    @property
    def backend(self):
        return models.cloudformation_backends[self.account_id][self.region_name]

    @property
    def stack_resources(self):
        return [entry.resource for entry in self.resource_map.deployed.values()]

    @property
    def stack_parameters(self):
        """The values for UsePreviousValue, which are not yet split, converted or looked up in SSM."""
        return self.parameters

    @property
    def parameter_list(self):
        hidden = getattr(self.resource_map, "no_echo_parameter_keys", ())
        return [{"ParameterKey": key, "ParameterValue": "****" if key in hidden else value} for key, value in self.parameters.items()]

    def has_parameters(self, parameters):
        return self.parameters == with_defaults(self.template_dict, parameters)

    def _create_resource_map(self):
        return Resources(self)

    def create_resources(self):
        self.deploy(self.template, self.parameters, creating=True)
        self.mark_creation_complete()

    def update(self, template, role_arn=None, parameters=None, tags=None):
        self._add_stack_event("UPDATE_IN_PROGRESS", resource_status_reason="User Initiated")
        self.deploy(template, parameters or {}, creating=False)
        self.status = "UPDATE_COMPLETE"
        self._add_stack_event(self.status)
        self.role_arn, self.tags = role_arn, tags or self.tags

    def deploy(self, text, parameters, creating):
        """Applies a template. After a failure, it restores the previous template, or removes a new stack."""
        resources = self.resource_map
        previous = resources._template, resources.input_parameters
        try:
            template = expand(text, parameters, self.region_name)
            parameters = with_defaults(template, parameters)
            resources.update(template, parameters)
            self.set_outputs(template.get("Outputs") or {})
        except Exception as error:
            resources.roll_back(*previous)
            self.status = "ROLLBACK_COMPLETE" if creating else "UPDATE_ROLLBACK_COMPLETE"
            self._add_stack_event(self.status, resource_status_reason=reason(error))
            if creating:
                del self.backend.stacks[self.stack_id]
            log.error("the stack %s was rolled back: %s", self.name, reason(error))
            raise ValidationError(message=reason(error)) from error
        resources.clean_up()
        self.template, self.parameters = text, parameters
        self._parse_template()
        self.description = template.get("Description")

    def set_outputs(self, definitions):
        outputs = []
        for key, output in definitions.items():
            if "Condition" not in output or self.resource_map.lazy_condition_map[output["Condition"]]:
                output = parsing.clean_json(output, self.resource_map)
                value, name = stack_resources.as_text(output.get("Value", "")), output.get("Export", {}).get("Name")
                outputs.append({"OutputKey": key, "OutputValue": value, "Description": output.get("Description"), "ExportName": name})
        exports = [parsing.Export(self.stack_id, output["ExportName"], output["OutputValue"]) for output in outputs if output["ExportName"]]
        shared = self.backend.exports
        for export in exports:
            if shared.get(export.name, export).exporting_stack_id != self.stack_id:
                raise ValidationError(message=f"Export with name {export.name} is already exported by another stack")
        for export in self.exports:
            del shared[export.name]
        shared.update({export.name: export for export in exports})
        self.outputs, self.exports = outputs or None, exports


class ChangeSet(models.ChangeSet):
    __module__ = models.__name__

    def _parse_template(self):
        self.template_dict = expand(self.template, self.parameters, self.stack.region_name)

    def apply(self):
        self.stack.deploy(self.template, self.parameters, creating=self.change_set_type == "CREATE")
        self.stack.tags = self.tags or self.stack.tags
        self.stack.notification_arns = self.notification_arns or self.stack.notification_arns


class ChangeSetNotFound(CloudFormationError):
    code = "ChangeSetNotFound"


def create_change_set(backend, stack_name, change_set_type, **options):
    """Keeps moto from creating a second stack with the same name."""
    for stack in list(backend.stacks.values()):
        if change_set_type == "UPDATE" and stack_name == stack.stack_id:
            stack_name = stack.name
        if change_set_type != "UPDATE" and stack_name == stack.name:
            if stack.status != "REVIEW_IN_PROGRESS":
                raise AlreadyExistsException(f"Stack [{stack_name}] already exists")
            del backend.stacks[stack.stack_id]
    return moto_create_change_set(backend, stack_name=stack_name, change_set_type=change_set_type, **options)


def requested_change_set(response):
    """Returns the ID of a request's change set. moto ignores the stack, but the CDK uses one name for all stacks."""
    backend, name, stack = response.cloudformation_backend, response._get_param("ChangeSetName"), response._get_param("StackName")
    for key, change_set in reversed(backend.change_sets.items()):
        is_named = name == change_set.change_set_name and stack in (change_set.stack_name, change_set.stack_id)
        if (name == key or is_named) and change_set.stack_id in backend.stacks:
            return key
    raise ChangeSetNotFound(f"ChangeSet [{name}] does not exist")


def describe_change_set(response):
    return responses.ActionResult(response.cloudformation_backend.describe_change_set(requested_change_set(response)))


def execute_change_set(response):
    response.cloudformation_backend.execute_change_set(requested_change_set(response))
    return EmptyResult()


def delete_change_set(response):
    try:
        response.cloudformation_backend.delete_change_set(requested_change_set(response))
    except ChangeSetNotFound:
        pass  # as on AWS
    return EmptyResult()


def reject_unchanged(response, *args):
    """Rejects only UpdateStack. A change set without changes is created, with the status FAILED."""
    if response._get_action() == "UpdateStack":
        moto_reject_unchanged(response, *args)


def delete_stack(backend, name_or_stack_id):
    for stack in list(backend.stacks.values()):
        if name_or_stack_id in (stack.name, stack.stack_id):
            stack.resource_map.update(EMPTY, {})
            if failures := stack.resource_map.clean_up():
                stack.status = "DELETE_FAILED"
                raise ValidationError(message="; ".join(failures))
            moto_delete_stack(backend, stack.stack_id)


def reason(error):
    """Describes an exception. moto's errors keep their text in an attribute."""
    if isinstance(error, (ServiceException, HTTPException)):
        return getattr(error, "message", None) or str(error)
    if isinstance(error, RecursionError):
        return "Circular dependency between resources"
    return str(error) if isinstance(error, ClientError) else f"{type(error).__name__}: {error}"


def with_defaults(template, parameters):
    declared = template.get("Parameters") or {}
    defaults = {key: stack_resources.as_text(value["Default"]) for key, value in declared.items() if "Default" in value}
    return defaults | parameters


def construct_intrinsic(loader, tag, node):
    """Converts a YAML tag such as !Sub to its long form."""
    if isinstance(node, yaml.ScalarNode):
        value = node.value
    elif isinstance(node, yaml.SequenceNode):
        value = loader.construct_sequence(node, deep=True)
    else:
        value = loader.construct_mapping(node, deep=True)
    return {tag[1:] if tag in ("!Ref", "!Condition") else "Fn::" + tag[1:]: value}


def split_get_att(mapping):
    if isinstance(mapping.get("Fn::GetAtt"), str):
        return {"Fn::GetAtt": mapping["Fn::GetAtt"].split(".", 1)}
    return mapping


def parse(text):
    try:
        template = json.loads(text)
    except ValueError:
        try:
            template = yaml.safe_load(text)
        except yaml.YAMLError as error:
            raise ValidationError(message=f"Template format error: {error}") from error
    if not isinstance(template, dict) or not isinstance(template.get("Resources"), dict):
        raise ValidationError(message="Template format error: At least one Resources member must be defined.")
    return json.loads(json.dumps(template), object_hook=split_get_att)


def expand(text, parameters, region):
    """Parses a template, and converts SAM's resources with the library that AWS uses."""
    template = parse(text)
    transforms = template.get("Transform", [])
    for transform in transforms if isinstance(transforms, list) else [transforms]:
        if transform not in ("AWS::Serverless-2016-10-31", "AWS::LanguageExtensions"):
            log.warning("the transform %s is not applied", transform)
    if any(key.startswith("Fn::ForEach") for key in template["Resources"]):
        raise ValidationError(message="Fn::ForEach is not supported; write each resource separately")
    if "AWS::Serverless-2016-10-31" not in transforms:
        return template

    from samtranslator.model.exceptions import InvalidDocumentException
    from samtranslator.parser.parser import Parser
    from samtranslator.translator.translator import Translator

    try:
        return Translator({}, Parser(), boto_session=boto3.Session(region_name=region)).translate(template, dict(parameters))
    except InvalidDocumentException as error:
        raise ValidationError(message=" ".join([error.message, *(cause.message for cause in error.causes)])) from error


def summarize(text):
    return moto_summary(json.dumps({"AWSTemplateFormatVersion": "2010-09-09", **parse(text)}))


def read_template(template_url, account_id, partition):
    """Returns a template from S3. moto's own function takes a container's host name for a bucket."""
    if not template_url.startswith(("http://", "https://")):
        raise ValidationError(message="TemplateURL must be a supported URL.")
    bucket = bucket_in_host(template_url)
    key = urllib.parse.unquote(urllib.parse.urlparse(template_url).path).lstrip("/")
    if bucket is None:
        bucket, _, key = key.partition("/")
    template = s3_backends[account_id][partition].get_object(bucket, key)
    if template is None:
        raise ValidationError(message=f"The template {template_url} does not exist")
    return template.value.decode()


def install():
    models.Stack, models.ChangeSet = Stack, ChangeSet
    Stack.parse_template = staticmethod(parse)
    Backend.create_change_set, Backend.delete_stack = create_change_set, delete_stack
    Response.describe_change_set = describe_change_set
    Response.execute_change_set = execute_change_set
    Response.delete_change_set = delete_change_set
    Response._validate_different_update = reject_unchanged
    responses.get_template_summary_response_from_template = summarize
    models.get_stack_from_s3_url = responses.get_stack_from_s3_url = read_template
    # Deployment tools call ValidateTemplate first, and moto would need cfn-lint for it.
    models.validate_template_cfn_lint = lambda template: []
    logging.getLogger("samtranslator").setLevel(logging.ERROR)  # it warns about its own metrics
    yaml.SafeLoader.add_multi_constructor("", construct_intrinsic)
    yaml.SafeLoader.add_constructor("tag:yaml.org,2002:timestamp", yaml.SafeLoader.construct_yaml_str)
    # moto parses templates with yaml.Loader, which lets a template run arbitrary Python code.
    yaml.Loader = yaml.SafeLoader
