package conformance

import "slices"

// Evidence says how we know that AWS behaves as a case asserts. When in doubt, use [Inferred].
type Evidence struct {
	kind evidenceKind
	// sources are public URLs, and awsTests are the arguments of AWSTest.
	sources  []string
	awsTests []string
}

// evidenceKind is ordered from the weakest to the strongest.
type evidenceKind int

const (
	inferred evidenceKind = iota
	documented
	observed
)

func (k evidenceKind) String() string {
	return [...]string{inferred: "inferred", documented: "documented", observed: "observed"}[k]
}

// Inferred marks a behavior that comes from another emulator, an analogy or our judgment.
var Inferred = Evidence{kind: inferred}

// AWSTest cites tests in https://github.com/aws/aws-emulator-evaluation-suite, which AWS verified against the
// real service. The ID "sqs/delay_queue" stands for the file behavioral/sqs/check_delay_queue.py.
func AWSTest(id string, more ...string) Evidence {
	return Evidence{kind: observed, awsTests: append([]string{id}, more...)}
}

// Observed cites a recording of AWS, or a public report that quotes a real response.
func Observed(url string) Evidence {
	return Evidence{kind: observed, sources: []string{url}}
}

// LocalStackRecording cites a test that LocalStack's authors ran against AWS. The file is a path such as
// "sqs/test_sqs.py", and AWS's responses are in the test's assertions or in the snapshot file beside it.
func LocalStackRecording(file, test string) Evidence {
	return Observed("https://github.com/localstack/localstack/blob/main/tests/aws/services/" + file + "#" + test)
}

// Documented cites a page of AWS's documentation, or its service model.
//
// A page often gives the valid values of a parameter without naming an error. A case may then expect the service's
// general code for an invalid value: InvalidParameterValue in SQS, and InvalidParameter in SNS. Any other code must
// be in the action's list of errors. A case is inferred if it depends on an order or a pace that the page leaves open.
func Documented(url string) Evidence {
	return Evidence{kind: documented, sources: []string{url}}
}

// SQSReference cites the page of an action or data type in the SQS API Reference.
func SQSReference(name string) Evidence {
	return Documented("https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_" + name + ".html")
}

// SQSGuide cites a page of the SQS Developer Guide, such as "sqs-visibility-timeout".
func SQSGuide(page string) Evidence {
	return Documented("https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/" + page + ".html")
}

// SNSReference cites the page of an action or data type in the SNS API Reference.
func SNSReference(name string) Evidence {
	return Documented("https://docs.aws.amazon.com/sns/latest/api/API_" + name + ".html")
}

// SNSGuide cites a page of the SNS Developer Guide, such as "sns-message-attributes".
func SNSGuide(page string) Evidence {
	return Documented("https://docs.aws.amazon.com/sns/latest/dg/" + page + ".html")
}

// And combines the evidence for two parts of one case. The case counts as the weaker of the two kinds.
func (e Evidence) And(other Evidence) Evidence {
	return Evidence{
		kind:     min(e.kind, other.kind),
		sources:  slices.Concat(e.sources, other.sources),
		awsTests: slices.Concat(e.awsTests, other.awsTests),
	}
}
