// The same function as index.py, for a custom runtime.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/aws/aws-lambda-go/events"
	"github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

func main() { lambda.Start(handle) }

func handle(ctx context.Context, event events.SQSEvent) error {
	release, err := os.ReadFile("release")
	if err != nil {
		return err
	}
	settings, err := config.LoadDefaultConfig(ctx)
	if err != nil {
		return err
	}
	store := os.Getenv("STORE")
	for _, record := range event.Records {
		if record.Body == "fail" {
			return errors.New("as asked")
		}
		key := lambdacontext.FunctionName + "/" + record.Body
		item := map[string]types.AttributeValue{
			"id":      &types.AttributeValueMemberS{Value: key},
			"release": &types.AttributeValueMemberS{Value: string(release)},
		}
		if _, err := dynamodb.NewFromConfig(settings).PutItem(ctx, &dynamodb.PutItemInput{TableName: &store, Item: item}); err != nil {
			return err
		}
		if _, err := s3.NewFromConfig(settings).PutObject(ctx, &s3.PutObjectInput{Bucket: &store, Key: &key, Body: bytes.NewReader(release)}); err != nil {
			return err
		}
		fmt.Println("stored", key)
	}
	return nil
}
