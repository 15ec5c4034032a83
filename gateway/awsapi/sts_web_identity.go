package awsapi

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"time"

	"queues/engine/auth/keyring"
	"queues/gateway"
	"queues/gateway/openid"
	"queues/protocol"
	"queues/protocol/sts"
)

// assumeRole handles AssumeRoleWithWebIdentity. The token is the credential, so the request needs no signature.
func (a stsAPI) assumeRole(x *gateway.Exchange, in *sts.AssumeRoleWithWebIdentityInput) {
	x.Entry.Action = string(sts.AssumeRoleWithWebIdentity)
	x.Entry.Changes = true

	request, invalid := assumeRequestOf(in)
	if invalid != nil {
		a.fail(x, invalid)
		return
	}

	// A hanging issuer must not fail the readiness check.
	x.Waiting(true)
	key, err := a.openID.Assume(x.Request.Context(), request)
	x.Waiting(false)
	if err != nil {
		x.Entry.Cause = err
		a.fail(x, webIdentityError(err))
		return
	}

	x.Identify(openid.IdentityOf(key))
	session := key.Session
	a.write(x, stsCodec.EncodeOutput(sts.AssumeRoleWithWebIdentity, &sts.AssumeRoleWithWebIdentityOutput{
		Subject:         &session.Subject,
		Audience:        &session.Audiences[0],
		Provider:        &session.Issuer,
		AssumedRoleUser: &sts.AssumedRoleUser{ARN: &key.Owner.Who.ARN, ID: &key.Owner.Who.ID},
		Credentials: &sts.Credentials{
			AccessKeyID:     &key.ID,
			SecretAccessKey: new(key.Secret.Reveal()),
			SessionToken:    new(key.SessionToken.Reveal()),
			Expiration:      new(key.Owner.Expires.UTC().Format(time.RFC3339)),
		},
	}, x.ID))
}

const sessionNamePattern = `[\w+=,.@-]*`

var (
	sessionNameForm = regexp.MustCompile("^" + sessionNamePattern + "$")
	roleARNForm     = regexp.MustCompile(`^arn:[a-z-]+:iam::[0-9]{12}:role/[!-~]+$`)
)

// assumeRequestOf validates and converts the input of AssumeRoleWithWebIdentity. The errors use AWS's
// texts but omit the values, because a client may have put its token into the wrong field.
func assumeRequestOf(in *sts.AssumeRoleWithWebIdentityInput) (openid.AssumeRequest, *protocol.Error) {
	duration := keyring.DefaultSessionDuration
	if in.DurationSeconds != nil {
		duration = time.Duration(*in.DurationSeconds) * time.Second
	}

	invalid := cmp.Or(
		checkLength("roleArn", in.RoleARN, 20, 2048),
		checkLength("roleSessionName", in.RoleSessionName, 2, 64),
		checkLength("webIdentityToken", in.WebIdentityToken, 4, 20_000),
	)
	if invalid != nil {
		return openid.AssumeRequest{}, invalid
	}

	switch {
	case !sessionNameForm.MatchString(*in.RoleSessionName):
		invalid = violation("roleSessionName", "satisfy regular expression pattern: "+sessionNamePattern)
	case duration < keyring.MinSessionDuration:
		invalid = violation("durationSeconds", "have value greater than or equal to 900")
	case duration > keyring.MaxSessionDuration:
		invalid = violation("durationSeconds", "have value less than or equal to 43200")
	case !roleARNForm.MatchString(*in.RoleARN):
		invalid = sts.ValidationError.New("Request ARN is invalid")
	case in.Policy != nil || len(in.PolicyARNs) > 0:
		invalid = sts.ValidationError.New("This server cannot enforce Policy or PolicyArns. Assume a role that has the narrower policy.")
	case in.ProviderID != nil || in.MinimumSessionTokenSize != nil:
		invalid = sts.ValidationError.New("This server supports neither ProviderId nor MinimumSessionTokenSize.")
	default:
		return openid.AssumeRequest{
			Token:       *in.WebIdentityToken,
			RoleARN:     *in.RoleARN,
			SessionName: *in.RoleSessionName,
			Duration:    duration,
		}, nil
	}
	return openid.AssumeRequest{}, invalid
}

func checkLength(member string, value *string, minLength, maxLength int) *protocol.Error {
	switch {
	case value == nil:
		return violation(member, "not be null")
	case len(*value) < minLength:
		return violation(member, fmt.Sprint("have length greater than or equal to ", minLength))
	case len(*value) > maxLength:
		return violation(member, fmt.Sprint("have length less than or equal to ", maxLength))
	}
	return nil
}

// violation returns AWS's ValidationError for a member that does not satisfy a constraint.
func violation(member, constraint string) *protocol.Error {
	return sts.ValidationError.New("1 validation error detected: Value at '" + member + "' failed to satisfy constraint: Member must " + constraint)
}

// webIdentityError converts an error of [openid.Service.Assume] to the corresponding STS error.
func webIdentityError(err error) *protocol.Error {
	if expired, ok := errors.AsType[*openid.ExpiredError](err); ok {
		const text = "Token expired: current date/time %d must be before the expiration date/time %d"
		return sts.ExpiredIdentityToken.New(fmt.Sprintf(text, time.Now().Unix(), expired.Expiry.Unix()))
	}
	if issuer, ok := errors.AsType[openid.UnknownIssuerError](err); ok {
		return sts.InvalidIdentityToken.New(fmt.Sprintf("No OpenIDConnect provider found in your account for %.200s", string(issuer)))
	}

	switch {
	case errors.Is(err, openid.ErrMalformed):
		return sts.InvalidIdentityToken.New("The ID Token provided is not a valid JWT. (You may see this error if you sent an Access Token)")
	case errors.Is(err, openid.ErrUnreachable):
		return sts.IDPCommunicationError.New("Couldn't retrieve verification key from your identity provider.")
	case errors.Is(err, openid.ErrInvalid):
		return sts.InvalidIdentityToken.New("The web identity token provided could not be validated.")
	case errors.Is(err, keyring.ErrAudience):
		return sts.InvalidIdentityToken.New("Incorrect token audience")
	case errors.Is(err, keyring.ErrTooLong):
		return sts.ValidationError.New("The requested DurationSeconds exceeds the MaxSessionDuration set for this role.")
	}
	return protocol.AccessDenied.New("Not authorized to perform sts:AssumeRoleWithWebIdentity")
}
