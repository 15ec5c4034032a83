package serverless

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

// This file declares the tables and buckets that the framework and Lift generate.

const (
	tableType  = "AWS::DynamoDB::Table"
	bucketType = "AWS::S3::Bucket"
)

// The construct types of Lift for a bucket and a table, and the numbers of that table's indexes.
//
// https://github.com/getlift/lift/blob/master/docs/database-dynamodb-single-table.md
const (
	liftStorage          = "storage"
	liftDatabase         = "database/dynamodb-single-table"
	liftLocalIndexes     = 5
	liftMaxGlobalIndexes = 20
)

// addBucket declares the bucket of an s3 event as the framework does, unless the event uses an existing
// bucket. The event names either the bucket or its settings under provider.s3.
//
// https://www.serverless.com/framework/docs/providers/aws/events/s3
func (s *service) addBucket(event *yaml.Node) {
	bucket := cmp.Or(configfile.Field(event, "bucket"), event)
	isNamed := bucket.Tag == "!!str" || isUnknown(bucket)
	if !s.ReadsTablesAndBuckets || !isNamed || configfile.Text(event, "existing") == "true" {
		return
	}
	if isUnknown(bucket) {
		s.Note(s.at(bucket), "cannot create the bucket of an s3 event: %s", bucket.Value)
		return
	}

	name := bucket
	if settings := s.section("provider", "s3", bucket.Value); settings != nil {
		name = cmp.Or(configfile.Field(settings, "name"), configfile.Field(settings, "bucketName"), scalar(bucket, strings.ToLower(bucket.Value)))
	}

	id := "S3Bucket" + capitalized(notAlphanumeric.ReplaceAllString(bucket.Value, ""))
	declared := configfile.Field(s.resources, id)
	if declared == nil {
		set(s.resources, id, typed(bucketType, singleField("BucketName", name)))
		return
	}

	// The framework merges a resource that has the same logical ID into its own.
	if properties := configfile.Field(declared, "Properties"); properties == nil {
		set(declared, "Properties", singleField("BucketName", name))
	} else if configfile.Field(properties, "BucketName") == nil {
		set(properties, "BucketName", name)
	}
}

// addConstructTable adds what Lift deploys for a database: a table with the string keys PK and SK, and
// numbered indexes.
func (s *service) addConstructTable(key, construct *yaml.Node) {
	globalCount, err := strconv.Atoi(cmp.Or(configfile.Text(construct, "gsiCount"), "0"))
	if err != nil || globalCount > liftMaxGlobalIndexes {
		s.Note(s.at(key), "cannot create the table %s: gsiCount must be a number up to %d", key.Value, liftMaxGlobalIndexes)
		return
	}

	attributes := list(key)
	define := func(name string) string {
		attribute := singleField("AttributeName", scalar(key, name))
		set(attribute, "AttributeType", scalar(key, "S"))
		attributes.Content = append(attributes.Content, attribute)
		return name
	}
	properties := singleField("AttributeDefinitions", attributes)
	set(properties, "KeySchema", keySchema(key, define("PK"), define("SK")))

	global := list(key)
	for i := range globalCount {
		name := fmt.Sprint("GSI-", i+1)
		global.Content = append(global.Content, index(name, keySchema(key, define(name+"-PK"), define(name+"-SK"))))
	}
	set(properties, "GlobalSecondaryIndexes", global)

	if configfile.Text(construct, "localSecondaryIndexes") == "true" {
		local := list(key)
		for i := range liftLocalIndexes {
			name := fmt.Sprint("LSI-", i+1)
			local.Content = append(local.Content, index(name, keySchema(key, "PK", define(name+"-SK"))))
		}
		set(properties, "LocalSecondaryIndexes", local)
	}

	set(s.resources, constructID(key.Value, "table"), typed(tableType, properties))
}

func keySchema(at *yaml.Node, partitionKey, sortKey string) *yaml.Node {
	partition := singleField("AttributeName", scalar(at, partitionKey))
	set(partition, "KeyType", scalar(at, "HASH"))

	sort := singleField("AttributeName", scalar(at, sortKey))
	set(sort, "KeyType", scalar(at, "RANGE"))
	return list(at, partition, sort)
}

// index returns a secondary index that holds all attributes.
func index(name string, keys *yaml.Node) *yaml.Node {
	n := singleField("IndexName", scalar(keys, name))
	set(n, "KeySchema", keys)
	set(n, "Projection", singleField("ProjectionType", scalar(keys, "ALL")))
	return n
}
