package aws

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/config"
)

// Region returns the region that the AWS CLI would use: flag, AWS_REGION, AWS_DEFAULT_REGION or the
// profile's region. It returns "" if none is set, and an error if the profile cannot be read.
func Region(ctx context.Context, flag string) (string, error) {
	if region := cmp.Or(flag, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")); region != "" {
		return region, nil
	}

	profile, err := loadProfile(ctx)
	if err != nil {
		return "", err
	}
	return profile.Region, nil
}

// HasCredentials reports whether the environment or the profile configures AWS credentials. It makes no
// network calls, so an EC2 instance role counts only if AWS_EC2_METADATA_DISABLED is false.
func HasCredentials(ctx context.Context) bool {
	for _, name := range []string{
		"AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_WEB_IDENTITY_TOKEN_FILE",
		"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI",
	} {
		if os.Getenv(name) != "" {
			return true
		}
	}
	if strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "false") {
		return true
	}

	p, err := loadProfile(ctx)
	if err != nil {
		return true // the function's own SDK may understand the profile, or says what is wrong
	}
	source := cmp.Or(p.Credentials.AccessKeyID, p.RoleARN, p.CredentialProcess, p.SSOSessionName, p.SSOStartURL, p.LoginSession)
	return source != ""
}

// loadProfile reads the current AWS profile. As in the AWS CLI, a missing profile is an error unless it is
// the default profile.
func loadProfile(ctx context.Context) (config.SharedConfig, error) {
	name := cmp.Or(os.Getenv("AWS_PROFILE"), os.Getenv("AWS_DEFAULT_PROFILE"), config.DefaultSharedConfigProfile)
	profile, err := config.LoadSharedConfigProfile(ctx, name, func(o *config.LoadSharedConfigOptions) {
		o.ConfigFiles = []string{cmp.Or(os.Getenv("AWS_CONFIG_FILE"), config.DefaultSharedConfigFilename())}
		o.CredentialsFiles = []string{cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), config.DefaultSharedCredentialsFilename())}
	})
	_, missing := errors.AsType[config.SharedConfigProfileNotExistError](err)
	lacksDefault := missing && name == config.DefaultSharedConfigProfile
	if err != nil && !lacksDefault {
		return config.SharedConfig{}, fmt.Errorf("read the AWS profile %q: %w", name, err)
	}
	return profile, nil
}
