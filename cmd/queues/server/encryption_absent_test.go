package server

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
)

const (
	createKeyAdvice = "queues admin encryption create"
	askManagedSSE   = `{"QueueUrl":"jobs","AttributeNames":["SqsManagedSseEnabled"]}`
)

func TestWithoutKeyFileNewRequestsForEncryptionFail(t *testing.T) {
	t.Parallel()
	r := run(t, onFreePorts(t))
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, http.StatusOK, "")
	r.WantResponse(t, "200 ", "GET /?Action=CreateTopic&Name=news")

	for _, attributes := range []string{`{"KmsMasterKeyId":"alias/prod"}`, `{"KmsMasterKeyId":"alias/aws/sqs"}`, `{"SqsManagedSseEnabled":"TRUE"}`} {
		r.WantSQS(t, "CreateQueue", `{"QueueName":"new","Attributes":`+attributes+`}`, http.StatusBadRequest, createKeyAdvice)
		r.WantSQS(t, "SetQueueAttributes", `{"QueueUrl":"jobs","Attributes":`+attributes+`}`, http.StatusBadRequest, createKeyAdvice)
		r.WantAdmin(t, "PATCH /api/queues/jobs", `{"attributes":`+attributes+`}`, http.StatusBadRequest, createKeyAdvice)
	}
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs","Attributes":{"SqsManagedSseEnabled":"true"}}`, http.StatusBadRequest, createKeyAdvice)
	r.WantAt(t, r.Addr(), "POST /v1/projects/default/queues", `{"name":"new","encryptionKey":"prod"}`, http.StatusBadRequest, createKeyAdvice)
	r.WantResponse(t, createKeyAdvice, "GET /?Action=CreateTopic&Name=new&Attributes.entry.1.key=KmsMasterKeyId&Attributes.entry.1.value=alias/aws/sns")

	const setTopicKey = "GET /?Action=SetTopicAttributes&TopicArn=arn:aws:sns:us-east-1:000000000000:news&AttributeName=KmsMasterKeyId&AttributeValue=alias/prod"
	r.WantResponse(t, createKeyAdvice, setTopicKey)
	r.WantResponse(t, "<Code>ValidationError</Code>", setTopicKey) // which Terraform does not retry

	r.WantSQS(t, "GetQueueUrl", `{"QueueName":"new"}`, http.StatusBadRequest, "QueueDoesNotExist")
}

func TestWithoutKeyFileQueuesReportNoEncryptionUntilOneIsAdded(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, http.StatusOK, "")

	r.WantSQS(t, "GetQueueAttributes", askManagedSSE, http.StatusOK, `"false"`)
	r.WantAdmin(t, "GET /api/queues/jobs", "", http.StatusOK, `"SqsManagedSseEnabled":"false"`)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs","Attributes":{"SqsManagedSseEnabled":"false"}}`, http.StatusOK, "")
	if code, file, _ := servertest.Execute(t, "config", "export", "--server", r.AdminAddr()); code != exitOK || strings.Contains(file, "Sse") {
		t.Errorf("queues config export: exit %d and\n%s\nwant 0 and no encryption setting", code, file)
	}

	noErrors(t, r.End(t))
	c.EncryptionKeys = withEncryptionKeys(t).EncryptionKeys
	r = run(t, c)
	r.WantSQS(t, "GetQueueAttributes", askManagedSSE, http.StatusOK, `"true"`)
	r.WantAdmin(t, "GET /api/queues/jobs", "", http.StatusOK, `"encryptedBy":"alias/aws/sqs"`)
}

func TestWithoutKeyFileStoredEncryptionSettingsCanBeRepeated(t *testing.T) {
	t.Parallel()
	const create = `{"QueueName":"billing","Attributes":{"KmsMasterKeyId":"alias/prod"}}`
	c := withConfigFile(t, `
queues:
  jobs: {attributes: {SqsManagedSseEnabled: true}}
  older: {attributes: {SqsManagedSseEnabled: true}}
  named: {attributes: {KmsMasterKeyId: alias/prod}}
topics:
  news: {attributes: {KmsMasterKeyId: alias/prod}}
`)

	// Development stores any of these settings. The queue "older" exists before the file declares its default.
	earlier := c
	earlier.Dev = true
	earlier.ConfigFile = ""
	r := run(t, earlier)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"older"}`, http.StatusOK, "")
	r.WantSQS(t, "CreateQueue", create, http.StatusOK, "")
	noErrors(t, r.End(t))
	earlier.ConfigFile = c.ConfigFile
	noErrors(t, run(t, earlier).End(t))

	r = run(t, c)
	r.WantSQS(t, "CreateQueue", create, http.StatusOK, "")
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs","Attributes":{"SqsManagedSseEnabled":"true"}}`, http.StatusOK, "")
	r.WantSQS(t, "SetQueueAttributes", `{"QueueUrl":"billing","Attributes":{"KmsMasterKeyId":"alias/prod","DelaySeconds":"1"}}`, http.StatusOK, "")
	r.WantSQS(t, "GetQueueAttributes", askManagedSSE, http.StatusOK, `"false"`)

	// Terraform sees that difference, sets the attribute, and would wait for it to change.
	r.WantSQS(t, "SetQueueAttributes", `{"QueueUrl":"jobs","Attributes":{"SqsManagedSseEnabled":"true"}}`, http.StatusBadRequest, createKeyAdvice)

	r.WantAt(t, r.Addr(), "PATCH /v1/projects/default/queues/billing", `{"encryptionKey":null}`, http.StatusOK, "")
	r.WantSQS(t, "GetQueueAttributes", `{"QueueUrl":"billing","AttributeNames":["KmsMasterKeyId"]}`, http.StatusOK, "{}")
}

func TestWithoutKeyFileAConfigurationFileCannotAskForEncryption(t *testing.T) {
	t.Parallel()
	r := run(t, onFreePorts(t))
	apply := func(wantCode int, want, file string) {
		t.Helper()
		wantExit(t, wantCode, want, "config", "apply", withConfigFile(t, "owner: team\n"+file).ConfigFile, "--prune", "--server", r.AdminAddr())
	}

	apply(exitOK, "", "queues: {jobs: {attributes: {SqsManagedSseEnabled: false}}}")
	apply(exitOK, "SqsManagedSseEnabled", "queues: {jobs: {}}")
	apply(exitFailed, createKeyAdvice, "queues: {jobs: {attributes: {SqsManagedSseEnabled: true}}}")
	apply(exitFailed, createKeyAdvice, "topics: {news: {attributes: {KmsMasterKeyId: alias/prod}}}")
}

func TestFollowingTheAdviceEncryptsTheQueue(t *testing.T) {
	t.Parallel()
	for id, arguments := range map[string]string{
		"alias/aws/sqs":   "",
		"alias/team/prod": " team-prod --alias alias/team/prod",
		"arn:aws:kms:us-east-1:000000000000:key/1234abcd-12ab": " 1234abcd-12ab",
	} {
		t.Run(id, func(t *testing.T) {
			t.Parallel()
			create := `{"QueueName":"jobs","Attributes":{"KmsMasterKeyId":"` + id + `"}}`
			c := onFreePorts(t)
			r := run(t, c)
			r.WantSQS(t, "CreateQueue", create, http.StatusBadRequest, createKeyAdvice+arguments+`\"`)
			r.WantSQS(t, "CreateQueue", create, http.StatusBadRequest, "queues dev")
			noErrors(t, r.End(t))

			c.EncryptionKeys = filepath.Join(t.TempDir(), "encryption.yaml")
			command := strings.Fields(createKeyAdvice + arguments)[1:]
			wantExit(t, exitOK, "", append(command, "--encryption-keys", c.EncryptionKeys)...)

			r = run(t, c)
			r.WantSQS(t, "CreateQueue", create, http.StatusOK, "")
			r.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"a"}`, http.StatusOK, "")
			r.WantSQS(t, "CreateQueue", `{"QueueName":"other","Attributes":{"KmsMasterKeyId":"alias/other"}}`, http.StatusOK, "")
			r.WantSQS(t, "SendMessage", `{"QueueUrl":"other","MessageBody":"a"}`, http.StatusBadRequest, createKeyAdvice+" other --alias alias/other")
		})
	}
}
