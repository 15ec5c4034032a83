// Package sts describes the AWS Security Token Service to package protocol. It has only the two actions
// that SQS clients call: AssumeRoleWithWebIdentity and GetCallerIdentity.
//
// https://docs.aws.amazon.com/STS/latest/APIReference/API_Operations.html
package sts

import "queues/protocol"

// GetCallerIdentity returns the caller's account, ARN and user ID.
const GetCallerIdentity protocol.Operation = "GetCallerIdentity"

// GetCallerIdentityInput is the request of GetCallerIdentity.
type GetCallerIdentityInput struct{}

// GetCallerIdentityOutput is the response of GetCallerIdentity.
type GetCallerIdentityOutput struct {
	ARN     *string `json:"Arn"`
	UserID  *string `json:"UserId"`
	Account *string `json:"Account"`
}

// The errors that STS spells differently from package protocol:
// https://docs.aws.amazon.com/STS/latest/APIReference/CommonErrors.html
var (
	Throttling = &protocol.Kind{
		Shape:     "Throttling",
		QueryCode: "Throttling",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "Rate exceeded.",
	}
	ValidationError = &protocol.Kind{
		Shape:     "ValidationError",
		QueryCode: "ValidationError",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The request is not valid.",
	}
)

const version = "2011-06-15"

// Service is the STS API. It speaks only Query.
var Service = protocol.NewService(protocol.Model{
	Name:         "sts",
	Version:      version,
	XMLNamespace: "https://sts.amazonaws.com/doc/" + version + "/",
	Errors:       []*protocol.Kind{Throttling, ValidationError, InvalidIdentityToken, ExpiredIdentityToken, IDPCommunicationError},
	UnknownAction: func(action string) string {
		return "Could not find operation " + action + " for version " + version + ": this server only has AssumeRoleWithWebIdentity and GetCallerIdentity."
	},
	Operations: []protocol.Definition{
		protocol.Define[AssumeRoleWithWebIdentityInput, AssumeRoleWithWebIdentityOutput](AssumeRoleWithWebIdentity),
		protocol.Define[GetCallerIdentityInput, GetCallerIdentityOutput](GetCallerIdentity),
	},
})
