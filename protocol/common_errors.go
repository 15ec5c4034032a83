package protocol

// commonNamespace is the namespace of the framework that AWS serves its APIs with.
const commonNamespace = "com.amazon.coral.service"

// The errors that any action of any service can return. Each variable is named after its
// JSON shape, less any "Exception" suffix. AWS lists the Query codes:
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/CommonErrors.html
var (
	InvalidParameterValue = &Kind{
		Shape:     "InvalidParameterValueException",
		Namespace: commonNamespace,
		QueryCode: "InvalidParameterValue",
		Status:    400,
		Fault:     Sender,
		Message:   "A parameter value is invalid.",
	}
	MissingParameter = &Kind{
		Shape:     "MissingRequiredParameterException",
		Namespace: commonNamespace,
		QueryCode: "MissingParameter",
		Status:    400,
		Fault:     Sender,
		Message:   "A required parameter is missing.",
	}
	Serialization = &Kind{
		Shape:     "SerializationException",
		Namespace: commonNamespace,
		QueryCode: "MalformedInput",
		Status:    400,
		Fault:     Sender,
		Message:   "The request could not be read.",
	}
	UnknownOperation = &Kind{
		Shape:     "UnknownOperationException",
		Namespace: commonNamespace,
		QueryCode: "InvalidAction",
		Status:    400,
		Fault:     Sender,
		Message:   "The action is not valid for this endpoint.",
	}
	AccessDenied = &Kind{
		Shape:     "AccessDeniedException",
		Namespace: commonNamespace,
		QueryCode: "AccessDenied",
		Status:    403,
		Fault:     Sender,
		Message:   "Access to the resource is denied.",
	}
	UnrecognizedClient = &Kind{
		Shape:     "UnrecognizedClientException",
		Namespace: commonNamespace,
		QueryCode: "InvalidClientTokenId",
		Status:    403,
		Fault:     Sender,
		Message:   "The security token included in the request is invalid.",
	}
	InvalidSignature = &Kind{
		Shape:     "InvalidSignatureException",
		Namespace: commonNamespace,
		QueryCode: "SignatureDoesNotMatch",
		Status:    403,
		Fault:     Sender,
		Message:   "The request signature does not match the one calculated for it.",
	}
	IncompleteSignature = &Kind{
		Shape:     "IncompleteSignatureException",
		Namespace: commonNamespace,
		QueryCode: "IncompleteSignature",
		Status:    400,
		Fault:     Sender,
		Message:   "The request signature is not complete.",
	}
	ExpiredToken = &Kind{
		Shape:     "ExpiredTokenException",
		Namespace: commonNamespace,
		QueryCode: "ExpiredToken",
		Status:    403,
		Fault:     Sender,
		Message:   "The security token included in the request is expired.",
	}
	MissingAuthenticationToken = &Kind{
		Shape:     "MissingAuthenticationTokenException",
		Namespace: commonNamespace,
		QueryCode: "MissingAuthenticationToken",
		Status:    403,
		Fault:     Sender,
		Message:   "The request must contain a signature.",
	}
	Throttling = &Kind{
		Shape:     "ThrottlingException",
		Namespace: commonNamespace,
		QueryCode: "ThrottlingException",
		Status:    400,
		Fault:     Sender,
		Message:   "Rate exceeded.",
	}
	InternalFailure = &Kind{
		Shape:     "InternalFailure",
		Namespace: commonNamespace,
		QueryCode: "InternalFailure",
		Status:    500,
		Fault:     Receiver,
		Message:   "The request failed because of an internal error.",
	}
	ServiceUnavailable = &Kind{
		Shape:     "ServiceUnavailable",
		Namespace: commonNamespace,
		QueryCode: "ServiceUnavailable",
		Status:    503,
		Fault:     Receiver,
		Message:   "The service cannot take the request now; it can be tried again.",
	}
)

// commonKinds lists the errors above.
var commonKinds = []*Kind{
	InvalidParameterValue,
	MissingParameter,
	Serialization,
	UnknownOperation,
	AccessDenied,
	UnrecognizedClient,
	InvalidSignature,
	IncompleteSignature,
	ExpiredToken,
	MissingAuthenticationToken,
	Throttling,
	InternalFailure,
	ServiceUnavailable,
}
