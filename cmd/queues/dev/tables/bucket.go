package tables

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// createBucket creates a bucket unless it exists. It asks first, because in us-east-1 a repeated
// CreateBucket succeeds and resets the bucket's access control list.
//
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateBucket.html
func (c *Creator) createBucket(ctx context.Context, bucket Resource) (isNew bool, err error) {
	path := "/" + bucket.Name
	_, err = c.send(ctx, bucket, request{method: http.MethodHead, path: path})
	if response, ok := errors.AsType[*responseError](err); !ok || response.status != http.StatusNotFound {
		return false, err
	}

	create := request{method: http.MethodPut, path: path}
	if region := bucket.Namespace.Region; region != "us-east-1" { // S3 rejects its default region as a constraint
		const configuration = `<CreateBucketConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/">` +
			`<LocationConstraint>%s</LocationConstraint></CreateBucketConfiguration>`
		create.header = map[string]string{"Content-Type": "application/xml"}
		create.body = fmt.Appendf(nil, configuration, region)
	}

	_, err = c.send(ctx, bucket, create)
	if hasCode(err, "BucketAlreadyOwnedByYou") { // another client was faster
		return false, nil
	}
	return err == nil, err
}
