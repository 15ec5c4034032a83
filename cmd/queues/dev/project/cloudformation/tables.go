package cloudformation

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/compat/queuefile"
	"queues/engine/base/configfile"
)

// Functions usually write to the DynamoDB tables and S3 buckets of their own project. This file names
// those resources, and reads as much of them as an emulator needs.

const (
	tableType       = "AWS::DynamoDB::Table"
	globalTableType = "AWS::DynamoDB::GlobalTable"
	simpleTableType = "AWS::Serverless::SimpleTable"
	bucketType      = "AWS::S3::Bucket"
)

var (
	tableTypes          = []string{tableType, globalTableType, simpleTableType}
	tableAndBucketTypes = slices.Concat(tableTypes, []string{bucketType})
)

// S3 allows names of 3 to 63 characters. DynamoDB has the same minimum, and a higher maximum.
const (
	minInventedLength = 3
	maxInventedLength = 63
)

// bucketCharacters matches the names that can be a URL's first segment. The emulator applies S3's other
// rules, but it would take a request for "files/a" or "files?acl" as a change of the bucket "files".
var bucketCharacters = regexp.MustCompile(`^\w[\w.-]*$`)

// simpleKeyTypes maps the types of a SimpleTable's PrimaryKey to DynamoDB's types.
var simpleKeyTypes = map[string]string{"String": "S", "Number": "N", "Binary": "B"}

// isCreated reports whether resources of a type are tables or buckets that the caller wants to create.
func (d *deployment) isCreated(kind string) bool {
	return d.ReadsTablesAndBuckets && slices.Contains(tableAndBucketTypes, kind)
}

// addTablesAndBuckets adds the stack's tables and buckets to the draft. A mistake in one of them is only a
// warning, because the queues work without it.
func (t *template) addTablesAndBuckets() {
	for id, resource := range t.enabledResources(tableAndBucketTypes...) {
		kind, add := "table", t.addTable
		if t.typeOf(id.Value) == bucketType {
			kind, add = "bucket", t.addBucket
		}
		if err := add(id.Value, resource); err != nil {
			t.Note(t.at(id), "cannot create the %s %s: %v", kind, id.Value, err)
		}
	}
}

func (t *template) addBucket(id string, _ *yaml.Node) error {
	name, err := t.physicalName(id)
	if err != nil {
		return err
	}
	if !bucketCharacters.MatchString(name) {
		return fmt.Errorf("%q is not the name of a bucket", name)
	}

	t.Buckets = append(t.Buckets, queuefile.Bucket{Namespace: t.home, Name: name})
	return nil
}

func (t *template) addTable(id string, resource *yaml.Node) error {
	name, err := t.physicalName(id)
	if err != nil {
		return err
	}

	readSchema := t.tableSchema
	if t.typeOf(id) == simpleTableType {
		readSchema = t.simpleTableSchema
	}
	schema, err := readSchema(resource)
	if err != nil {
		return err
	}

	t.Tables = append(t.Tables, queuefile.Table{Namespace: t.home, Name: name, Schema: schema})
	return nil
}

// simpleTableSchema evaluates the key of a SimpleTable, which defaults to the string "id".
//
// https://docs.aws.amazon.com/serverless-application-model/latest/developerguide/sam-resource-simpletable.html
func (t *template) simpleTableSchema(resource *yaml.Node) (queuefile.TableSchema, error) {
	key := struct {
		Name string
		Type string
	}{Name: "id", Type: "String"}
	if err := t.decode(propertyOf(resource, "PrimaryKey"), &key); err != nil {
		return queuefile.TableSchema{}, err
	}

	keyType, ok := simpleKeyTypes[key.Type]
	if !ok {
		return queuefile.TableSchema{}, fmt.Errorf("the Type of its PrimaryKey must be String, Number or Binary, but is %q", key.Type)
	}
	return queuefile.TableSchema{
		AttributeDefinitions: []queuefile.TableAttribute{{AttributeName: key.Name, AttributeType: keyType}},
		KeySchema:            []queuefile.TableKey{{AttributeName: key.Name, KeyType: "HASH"}},
	}, nil
}

// tableSchema evaluates the keys and indexes of a Table or a GlobalTable.
func (t *template) tableSchema(resource *yaml.Node) (schema queuefile.TableSchema, err error) {
	if err := requireFields(propertyOf(resource), "AttributeDefinitions", "KeySchema"); err != nil {
		return schema, err
	}
	if err := t.decode(onlyFields(propertyOf(resource), "AttributeDefinitions", "KeySchema"), &schema); err != nil {
		return schema, err
	}

	schema.GlobalSecondaryIndexes, err = t.indexes(propertyOf(resource, "GlobalSecondaryIndexes"))
	if err != nil {
		return schema, err
	}

	schema.LocalSecondaryIndexes, err = t.indexes(propertyOf(resource, "LocalSecondaryIndexes"))
	return schema, err
}

// indexes evaluates a list of secondary indexes. It does not evaluate their other settings, such as the
// throughput, which may need values that are not available locally.
func (t *template) indexes(list *yaml.Node) (indexes []queuefile.TableIndex, err error) {
	list, err = t.selectBranch(list)
	if err != nil {
		return nil, err
	}

	if isLiteral(list, yaml.SequenceNode) {
		var items []any
		for _, item := range list.Content {
			index, err := t.selectBranch(item)
			if err != nil {
				return nil, err
			}
			if isLiteral(index, yaml.MappingNode) {
				index = onlyFields(index, "IndexName", "KeySchema", "Projection")
			}
			items = append(items, index)
		}
		list = build(list, items)
	}

	err = t.decode(list, &indexes)
	return indexes, err
}

// inventName returns a valid name for a table or a bucket that has none. It is the same after every
// reload, because a renamed table would leave its rows behind. It ends in a hash if it would otherwise be
// too short, too long or ambiguous.
func (t *template) inventName(id string) string {
	if name, ok := t.inventedNames[id]; ok {
		return name
	}

	name := t.plainName(id)
	if len(name) < minInventedLength || len(name) > maxInventedLength || t.isNameShared(id, name) {
		hash := sha256.Sum256(fmt.Append(nil, t.home, t.generatedName(id), " ", t.typeOf(id), " ", id))
		suffix := fmt.Sprintf("-%x", hash[:4])
		name = strings.TrimPrefix(name[:min(len(name), maxInventedLength-len(suffix))]+suffix, "-")
	}

	t.inventedNames[id] = name
	return name
}

// plainName returns the generated name of a table or a bucket, in the characters that its service allows.
func (t *template) plainName(id string) string {
	name := t.generatedName(id)
	if t.typeOf(id) != bucketType {
		return name
	}
	return strings.Trim(strings.ReplaceAll(strings.ToLower(name), "_", "-"), "-")
}

// isNameShared reports whether another table, or another bucket, would have the given name too. It compares
// only literal names, because an expression could refer to the name that is being invented.
func (t *template) isNameShared(id, name string) bool {
	types := tableTypes
	if t.typeOf(id) == bucketType {
		types = []string{bucketType}
	}

	for _, other := range t.stacks {
		if !t.Spend(t.at(t.root), len(other.resources)) {
			return false
		}
		for otherID, resource := range other.resources {
			kind := other.typeOf(otherID)
			isItself := other == t && otherID == id
			if isItself || !slices.Contains(types, kind) {
				continue
			}

			otherName := configfile.Text(resource, "Properties", namings[kind].property)
			if otherName == "" {
				otherName = other.plainName(otherID)
			}
			if otherName == name {
				return true
			}
		}
	}
	return false
}
