package queuefile

import "queues/engine"

// Table is a DynamoDB table that an imported project declares.
type Table struct {
	Namespace engine.Namespace
	Name      string
	Schema    TableSchema
}

// TableSchema holds the keys and indexes of a table. Its fields have the names that they have in
// CloudFormation, and in DynamoDB's CreateTable and DescribeTable.
type TableSchema struct {
	AttributeDefinitions   []TableAttribute
	KeySchema              []TableKey
	GlobalSecondaryIndexes []TableIndex `json:",omitempty"`
	LocalSecondaryIndexes  []TableIndex `json:",omitempty"`
}

// TableAttribute gives the type of a key: S, N or B.
type TableAttribute struct {
	AttributeName string
	AttributeType string
}

// TableKey is a partition key, whose KeyType is HASH, or a sort key, whose KeyType is RANGE.
type TableKey struct {
	AttributeName string
	KeyType       string
}

// TableIndex is a secondary index.
type TableIndex struct {
	IndexName  string
	KeySchema  []TableKey
	Projection TableProjection
}

// TableProjection says which attributes an index holds.
type TableProjection struct {
	ProjectionType   string   `json:",omitempty"`
	NonKeyAttributes []string `json:",omitempty"`
}

// Bucket is an S3 bucket that an imported project declares.
type Bucket struct {
	Namespace engine.Namespace
	Name      string
}
