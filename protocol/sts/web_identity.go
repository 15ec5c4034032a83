package sts

import "queues/protocol"

// AssumeRoleWithWebIdentity trades an OpenID Connect token for temporary credentials.
//
// https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRoleWithWebIdentity.html
const AssumeRoleWithWebIdentity protocol.Operation = "AssumeRoleWithWebIdentity"

// AssumeRoleWithWebIdentityInput is the request of AssumeRoleWithWebIdentity.
type AssumeRoleWithWebIdentityInput struct {
	RoleARN                 *string            `json:"RoleArn"`
	RoleSessionName         *string            `json:"RoleSessionName"`
	WebIdentityToken        *string            `json:"WebIdentityToken"`
	DurationSeconds         *int32             `json:"DurationSeconds"`
	MinimumSessionTokenSize *int32             `json:"MinimumSessionTokenSize"`
	Policy                  *string            `json:"Policy"`
	PolicyARNs              []PolicyDescriptor `json:"PolicyArns"`
	ProviderID              *string            `json:"ProviderId"`
}

// PolicyDescriptor names a managed policy.
type PolicyDescriptor struct {
	ARN *string `json:"arn"`
}

// AssumeRoleWithWebIdentityOutput is the response of AssumeRoleWithWebIdentity.
type AssumeRoleWithWebIdentityOutput struct {
	Subject         *string          `json:"SubjectFromWebIdentityToken"`
	Audience        *string          `json:"Audience"`
	AssumedRoleUser *AssumedRoleUser `json:"AssumedRoleUser"`
	Credentials     *Credentials     `json:"Credentials"`
	Provider        *string          `json:"Provider"`
}

// AssumedRoleUser identifies a session of a role.
type AssumedRoleUser struct {
	ARN *string `json:"Arn"`
	ID  *string `json:"AssumedRoleId"`
}

// Credentials are a temporary access key.
type Credentials struct {
	AccessKeyID     *string `json:"AccessKeyId"`
	SecretAccessKey *string `json:"SecretAccessKey"`
	SessionToken    *string `json:"SessionToken"`
	// Expiration is in RFC 3339.
	Expiration *string `json:"Expiration"`
}

// The errors of AssumeRoleWithWebIdentity.
var (
	InvalidIdentityToken = &protocol.Kind{
		Shape:     "InvalidIdentityTokenException",
		QueryCode: "InvalidIdentityToken",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The web identity token is not valid.",
	}
	ExpiredIdentityToken = &protocol.Kind{
		Shape:     "ExpiredTokenException",
		QueryCode: "ExpiredTokenException",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The web identity token has expired.",
	}
	IDPCommunicationError = &protocol.Kind{
		Shape:     "IDPCommunicationErrorException",
		QueryCode: "IDPCommunicationError",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The identity provider cannot be reached.",
	}
)
