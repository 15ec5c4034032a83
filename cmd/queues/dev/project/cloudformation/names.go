package cloudformation

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"queues/cmd/queues/dev/project/draft"
	"queues/engine/base/arn"
)

// shortIDKey is a resource's type and its logical ID without the CDK's hash.
type shortIDKey struct {
	resourceType string
	id           string
}

// maxNameLength is Lambda's limit, which is lower than the limits of SQS and SNS.
const maxNameLength = 64

var (
	// cdkSuffix matches what the CDK appends to a construct's name to form a logical ID.
	cdkSuffix       = regexp.MustCompile(`(NestedStack.*NestedStackResource)?[0-9A-F]{8}$`)
	invalidNamePart = regexp.MustCompile(`[^\w-]+`)
)

// physicalName returns the name that the template gives a resource, or else a generated name.
func (t *template) physicalName(id string) (string, error) {
	resource := t.resources[id]
	var name, fifo string
	err := t.decode(propertyOf(resource, namings[t.typeOf(id)].property), &name)
	if err != nil {
		return "", err
	}
	if name != "" {
		return name, nil
	}

	if kind := t.typeOf(id); slices.Contains(tableAndBucketTypes, kind) {
		// A bucket always gets a name, because queue policies need its ARN.
		if !t.isCreated(kind) && kind != bucketType {
			return "", fmt.Errorf("only AWS knows the value of %s", id)
		}
		name = t.inventName(id)
		t.usedInventedNames = append(t.usedInventedNames, name)
		return name, nil
	}

	name = t.generatedName(id)
	err = t.decode(cmp.Or(propertyOf(resource, "FifoQueue"), propertyOf(resource, "FifoTopic")), &fifo)
	if err != nil {
		return "", err
	}
	if strings.EqualFold(fifo, "true") {
		name += ".fifo"
	}
	return name, nil
}

// generatedName returns a name for an unnamed resource, where AWS would choose a random name. It must be
// the same after every reload, because a renamed queue would leave its messages behind.
func (t *template) generatedName(id string) string {
	name := t.prefix + t.shortID(id)
	collides := func(other *template) bool {
		return other != t && other.home == t.home && other.prefix == t.prefix && other.typeOf(id) == t.typeOf(id)
	}
	if t.Spend(t.at(t.root), len(t.stacks)) && slices.ContainsFunc(t.stacks, collides) {
		name = t.stackName() + "-" + id
	}
	return fitName(name)
}

// shortID returns a logical ID without the CDK's hash, unless that would be ambiguous.
func (t *template) shortID(id string) string {
	short := cdkSuffix.ReplaceAllString(id, "")
	if !t.isAssembly || short == "" || t.shortIDs[shortIDKey{resourceType: t.typeOf(id), id: short}] > 1 {
		return id
	}
	return short
}

// fitName turns any string into a valid name for a queue, a topic or a function.
func fitName(text string) string {
	name := strings.Trim(invalidNamePart.ReplaceAllString(text, "-"), "-")
	if len(name) <= maxNameLength {
		return name
	}
	hash := sha256.Sum256([]byte(text))
	suffix := fmt.Sprintf("-%X", hash[:4])
	return name[:maxNameLength-len(suffix)] + suffix
}

// stackName returns the value of AWS::StackName.
func (t *template) stackName() string {
	if t.parent != nil {
		return t.parent.stackName() + "-" + t.name
	}
	if name := cmp.Or(t.given["AWS::StackName"], t.name); name != "" {
		return name
	}
	name, _, _ := strings.Cut(filepath.Base(t.path), ".")
	t.Note(draft.Place{File: t.path}, "the stack is named %q after the file: --parameter AWS::StackName=NAME changes that", name)
	return name
}

// localARN returns the ARN of a resource in the stack's account and region.
func (t *template) localARN(service, resource string) arn.ARN {
	return arn.New(service, t.home.Region, t.home.Account, resource)
}
