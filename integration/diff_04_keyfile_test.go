package integration

import (
	"testing"
	"time"
)

// DIFFERENCES 4: the key file stands in for KMS. An ARN's region and account do not count,
// and a disabled key stops at once, whatever the reuse period.
func TestDiff04KeysComeFromAFile(t *testing.T) {
	withEncryption(t, func(t *testing.T, r *keyedRig) {
		url := r.create(t, attrs{"KmsMasterKeyId": "arn:aws:kms:eu-west-1:111111111111:key/own", "KmsDataKeyReusePeriodSeconds": "86400"})
		r.send(t, url, "b")
		enableOwn(t, r.config, false)
		// A receive takes no time, so this ends as soon as the server has seen the change.
		got, end := &reply{}, time.Now().Add(time.Minute)
		for got.Code == "" && time.Now().Before(end) {
			got = r.call(t, "ReceiveMessage", args{"QueueUrl": url, "VisibilityTimeout": 0})
		}
		got.wantCode(t, "KMS.DisabledException")
	})
}
