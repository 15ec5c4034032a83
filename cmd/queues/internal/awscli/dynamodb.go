package awscli

import (
	"errors"
	"reflect"
	"strings"
	"time"
)

// dynamoInput has the members of all operations that set up tables and items. The server knows
// which belong to which.
//
// https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_Operations_Amazon_DynamoDB.html
type dynamoInput struct {
	TableName, BillingMode, TableClass, ResourceArn, ConditionExpression, UpdateExpression, ReturnConsumedCapacity, Select string
	DeletionProtectionEnabled                                                                                              bool

	AttributeDefinitions, KeySchema, Tags, GlobalSecondaryIndexUpdates           []any
	GlobalSecondaryIndexes, LocalSecondaryIndexes                                []dynamoIndex
	Item, Key, RequestItems, ExpressionAttributeNames, ExpressionAttributeValues any

	ProvisionedThroughput dynamoThroughput
	StreamSpecification   struct {
		StreamEnabled  bool
		StreamViewType string
	}
	TimeToLiveSpecification struct {
		Enabled       bool
		AttributeName string
	}
	SSESpecification struct {
		Enabled        bool
		SSEType        string
		KMSMasterKeyID string `json:"KMSMasterKeyId"`
	}
}

type dynamoThroughput struct{ ReadCapacityUnits, WriteCapacityUnits int32 }

type dynamoIndex struct {
	IndexName  string
	KeySchema  []any
	Projection struct {
		ProjectionType   string
		NonKeyAttributes []string
	}
	ProvisionedThroughput dynamoThroughput
	OnDemandThroughput    any
}

// tableCheckDelay is how often a table that is being created or deleted is looked at.
const tableCheckDelay = 50 * time.Millisecond

func (in *invocation) callDynamoDB() (map[string]any, error) {
	if in.words[1] == "wait" { // every change of a table has waited already
		return nil, nil
	}
	var operation string
	for word := range strings.SplitSeq(in.words[1], "-") {
		operation += strings.ToUpper(word[:min(1, len(word))]) + word[min(1, len(word)):]
	}
	input, err := in.input(reflect.TypeFor[dynamoInput]())
	if option, isUnknown := errors.AsType[unknownOptionError](err); isUnknown {
		return nil, SkippedError("dynamodb has no --" + string(option) + " here")
	}
	if err != nil {
		return nil, err
	}
	output, err := in.dynamoDB(operation, input)
	if err == nil && strings.HasSuffix(operation, "Table") {
		err = in.awaitTable(input["TableName"])
	}
	return output, err
}

func (in *invocation) dynamoDB(operation string, input map[string]any) (map[string]any, error) {
	return in.callJSON("dynamodb", "DynamoDB_20120810.", operation, input)
}

// awaitTable waits until a table is active or gone. In LocalStack it is so at once, and scripts
// rely on that. DynamoDB has no way to be told.
func (in *invocation) awaitTable(name any) error {
	for {
		output, _ := in.dynamoDB("DescribeTable", map[string]any{"TableName": name}) // it fails for one that is gone
		table, _ := output["Table"].(map[string]any)
		if status, _ := table["TableStatus"].(string); !strings.HasSuffix(status, "ING") {
			return in.ctx.Err()
		}
		select {
		case <-in.ctx.Done():
		case <-time.After(tableCheckDelay):
		}
	}
}
