package protocol

// MessageAttributeValue is one attribute of a message: a type and the one value that goes
// with it. SQS and SNS share the form. It is the only struct that a map may hold: the
// codecs reach maps by their Go type, because reflection would allocate for each entry.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_MessageAttributeValue.html
type MessageAttributeValue struct {
	StringValue      *string  `json:"StringValue" wire:"strict"`
	BinaryValue      []byte   `json:"BinaryValue"`
	StringListValues []string `json:"StringListValues" query:"StringListValue" wire:"strict"`
	BinaryListValues [][]byte `json:"BinaryListValues" query:"BinaryListValue"`
	DataType         *string  `json:"DataType" wire:"strict"`
}
