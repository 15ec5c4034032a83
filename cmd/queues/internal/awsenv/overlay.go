package awsenv

import (
	"maps"
	"slices"

	"queues/gateway/admin/apitypes"
)

// Overlay is like [Changes], for a caller that can set variables but cannot unset them, as a test does with
// Object.assign. Its empty values work as they are.
//
// The SDKs treat an empty variable as unset, except that boto3 and the AWS CLI look for a profile with the empty name.
// If shell selects a profile, the result therefore names a file in the user's cache that defines the empty profile.
func Overlay(shell Variables, server apitypes.Environment) Variables {
	changes := Changes(shell, server)
	maps.DeleteFunc(changes, func(name, value string) bool { return value == "" && shell[name] == "" })

	selectsProfile := slices.ContainsFunc(ProfileVariables, func(name string) bool {
		_, isSet := shell[name]
		return isSet
	})
	if selectsProfile {
		// Without the file, the credentials are hidden all the same, and boto3 reports a missing profile.
		if path, err := saveInCache("aws-config", dummyProfiles); err == nil {
			changes[configFile] = path
		}
	}
	return changes
}

// dummyProfiles has keys for the applications that pass AWS_PROFILE to their SDK, which then ignores the variables
// of the access key.
const dummyProfiles = `# "queues env" and the test helpers use this file instead of ~/.aws/config, and overwrite any change.
[default]
aws_access_key_id = test
aws_secret_access_key = test

[profile ""]
aws_access_key_id = test
aws_secret_access_key = test
`
