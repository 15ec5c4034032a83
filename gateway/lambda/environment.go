package lambda

// The variables below are AWS's, as NAME=VALUE:
// https://docs.aws.amazon.com/lambda/latest/dg/configuration-envvars.html

// DefaultEnvironment returns the variables that describe a function. Its user may change them.
func DefaultEnvironment(name string) []string {
	return []string{
		"AWS_LAMBDA_FUNCTION_NAME=" + name,
		"AWS_LAMBDA_FUNCTION_VERSION=$LATEST",
		"AWS_LAMBDA_FUNCTION_MEMORY_SIZE=512",
		"AWS_LAMBDA_INITIALIZATION_TYPE=on-demand",
		"AWS_LAMBDA_LOG_GROUP_NAME=/aws/lambda/" + name,
		"AWS_LAMBDA_LOG_STREAM_NAME=[$LATEST]local",
		"AWS_XRAY_CONTEXT_MISSING=LOG_ERROR",
		"TZ=:UTC",
	}
}

// FixedEnvironment returns the variables that lead a function to its Runtime API, at
// HOST:PORT, and to the region of its queue. SDKs differ in which region variable they read.
func FixedEnvironment(address, region string) []string {
	return []string{
		"AWS_LAMBDA_RUNTIME_API=" + address,
		"AWS_REGION=" + region,
		"AWS_DEFAULT_REGION=" + region,
	}
}
