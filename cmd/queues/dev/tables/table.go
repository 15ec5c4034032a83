package tables

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"queues/compat/queuefile"
	"queues/engine/base/realtime"
)

// description is the part of DescribeTable's result that we use.
type description struct {
	queuefile.TableSchema
	TableStatus string
}

// createTable creates a table unless it exists, and waits until it accepts rows. It warns if an existing
// table lacks a key or an index of the project.
func (c *Creator) createTable(ctx context.Context, table Resource) (isNew bool, err error) {
	_, err = c.describeTable(ctx, table)
	if hasCode(err, "ResourceNotFoundException") {
		_, err = c.callDynamoDB(ctx, table, "CreateTable", struct {
			queuefile.TableSchema
			TableName   string
			BillingMode string
		}{
			TableSchema: *table.schema,
			TableName:   table.Name,
			BillingMode: "PAY_PER_REQUEST", // which needs no throughput
		})
		isNew = err == nil
	}
	if err != nil && !hasCode(err, "ResourceInUseException") { // another client may have been faster
		return false, err
	}

	existing, err := c.awaitTable(ctx, table)
	if err != nil {
		return false, err
	}

	if differing := differences(existing, *table.schema); !isNew && len(differing) > 0 {
		const text = `the %s already exists in the emulator and is left unchanged, although it differs from the project in %s. ` +
			`To re-create the table without its rows, delete it and restart "queues dev"`
		c.warn(text, table, strings.Join(differing, " and "))
	}
	return isNew, nil
}

// awaitTable waits until a table's creation has finished, and returns its schema.
func (c *Creator) awaitTable(ctx context.Context, table Resource) (queuefile.TableSchema, error) {
	for {
		described, err := c.describeTable(ctx, table)
		if err != nil {
			return queuefile.TableSchema{}, err
		}
		if described.TableStatus != "CREATING" {
			return described.TableSchema, nil
		}

		if !realtime.Sleep(ctx, pollInterval) {
			return queuefile.TableSchema{}, fmt.Errorf("its status is still CREATING after %s", createTimeout)
		}
	}
}

func (c *Creator) describeTable(ctx context.Context, table Resource) (*description, error) {
	body, err := c.callDynamoDB(ctx, table, "DescribeTable", map[string]string{"TableName": table.Name})
	if err != nil {
		return nil, err
	}

	var result struct{ Table *description }
	if json.Unmarshal(body, &result) != nil || result.Table == nil {
		return nil, errors.New("the response is not from DynamoDB: check the URL in --forward")
	}
	return result.Table, nil
}

// callDynamoDB calls an action with input as its JSON, and returns the response's body.
func (c *Creator) callDynamoDB(ctx context.Context, table Resource, action string, input any) ([]byte, error) {
	body, err := json.Marshal(input)
	if err != nil {
		return nil, err
	}
	return c.send(ctx, table, request{
		method: http.MethodPost,
		path:   "/",
		header: map[string]string{"Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": "DynamoDB_20120810." + action},
		body:   body,
	})
}

// differences names the parts of the wanted schema that an existing table lacks. Additional indexes do no harm.
func differences(existing, wanted queuefile.TableSchema) (parts []string) {
	if !slices.Equal(typedKeys(existing, existing.KeySchema), typedKeys(wanted, wanted.KeySchema)) {
		parts = append(parts, "its primary key")
	}

	indexes := slices.Concat(existing.GlobalSecondaryIndexes, existing.LocalSecondaryIndexes)
	for _, want := range slices.Concat(wanted.GlobalSecondaryIndexes, wanted.LocalSecondaryIndexes) {
		matches := func(index queuefile.TableIndex) bool {
			return index.IndexName == want.IndexName &&
				slices.Equal(typedKeys(existing, index.KeySchema), typedKeys(wanted, want.KeySchema)) &&
				slices.Equal(projected(index), projected(want))
		}
		if !slices.ContainsFunc(indexes, matches) {
			parts = append(parts, "the index "+want.IndexName)
		}
	}
	return parts
}

// typedKeys describes the keys of a table or an index with their attributes' types, in a comparable form.
func typedKeys(schema queuefile.TableSchema, keys []queuefile.TableKey) (texts []string) {
	types := map[string]string{}
	for _, attribute := range schema.AttributeDefinitions {
		types[attribute.AttributeName] = attribute.AttributeType
	}

	for _, key := range keys {
		texts = append(texts, key.KeyType+" "+types[key.AttributeName]+" "+key.AttributeName)
	}
	return texts
}

// projected describes the projection of an index in a comparable form.
func projected(index queuefile.TableIndex) []string {
	return append(slices.Sorted(slices.Values(index.Projection.NonKeyAttributes)), index.Projection.ProjectionType)
}
