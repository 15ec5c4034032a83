package dev

import (
	"cmp"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"queues/engine"
	"queues/gateway"
	"queues/gateway/awsapi"
)

// variables looks up the environment variables of LocalStack or Floci.
type variables func(name string) string

// get returns the trimmed value of the first named environment variable that is not empty, or "". It also
// tries each name with the prefix LOCALSTACK_.
func (v variables) get(names ...string) string {
	for _, name := range names {
		if value := cmp.Or(v(name), v("LOCALSTACK_"+name)); value != "" {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

func (v variables) isOn(names ...string) bool {
	return !slices.Contains([]string{"", "0", "false", "no", "off"}, strings.ToLower(v.get(names...)))
}

func (v variables) list(names ...string) []string {
	return strings.Fields(strings.ReplaceAll(v.get(names...), ",", " "))
}

// adoptLocalStack applies the environment variables of LocalStack and Floci.
//
// https://docs.localstack.cloud/aws/capabilities/config/configuration/
// https://github.com/floci-io/floci/blob/main/docs/configuration/environment-variables.md
func (c *Config) adoptLocalStack(v variables) {
	c.adoptURLs(v)
	if account := v.get("FLOCI_DEFAULT_ACCOUNT_ID", "TEST_AWS_ACCOUNT_ID"); engine.IsAccount(account) {
		c.Account = cmp.Or(c.Account, account)
	} else if account != "" {
		c.warn("the account ID %q is not used because it does not have 12 digits", account)
	}
	if c.Cooldowns == nil {
		c.emulated.purgeCooldown = v.isOn("SQS_DELAY_PURGE_RETRY")
		c.emulated.nameCooldown = v.isOn("SQS_DELAY_RECENTLY_DELETED")
	}

	c.adoptListenAddresses(v)
	c.adoptOrigins(v)
	c.adoptPersistence(v)
	c.adoptTLS(v)
	c.adoptLogLevel(v)
	c.adoptServices(v)
	c.warnOfUnsupported(v)
}

// adoptURLs applies the variables that determine queue URLs and the links in SNS messages.
func (c *Config) adoptURLs(v variables) {
	if host := v.get("SNS_CERT_URL_HOST"); gateway.IsHost(host) {
		c.TopicCertificateURL = cmp.Or(c.TopicCertificateURL, "https://"+host)
	} else if host != "" {
		c.warn("SNS_CERT_URL_HOST is not used because %q is not a host", host)
	}

	var address awsapi.ExternalAddress
	strategy := "off"
	switch {
	case v.get("FLOCI_HOSTNAME", "FLOCI_BASE_URL") != "":
		address = parseAddress(v.get("FLOCI_BASE_URL"))
		address.Host = cmp.Or(v.get("FLOCI_HOSTNAME"), address.Host)
	case v.get("LOCALSTACK_HOST") != "":
		address = parseAddress(v.get("LOCALSTACK_HOST"))
		strategy = "standard"
	default:
		address = parseAddress(v.get("HOSTNAME_EXTERNAL"))
		address.Port = cmp.Or(v.get("SQS_PORT_EXTERNAL"), address.Port)
	}

	address.Strategy = cmp.Or(v.get("SQS_ENDPOINT_STRATEGY"), strategy)
	if !slices.Contains(awsapi.EndpointStrategies, address.Strategy) {
		c.warn("SQS_ENDPOINT_STRATEGY is not used: it must be one of %s", strings.Join(awsapi.EndpointStrategies, ", "))
		address.Strategy = strategy
	}
	c.adoptExternalAddress(address)
}

// parseAddress reads [SCHEME://][HOST][:PORT]. Invalid text becomes the host, for the caller to reject.
func parseAddress(text string) awsapi.ExternalAddress {
	prefix := "//"
	if strings.Contains(text, "://") {
		prefix = ""
	}
	u, err := url.Parse(prefix + text)
	if err != nil {
		return awsapi.ExternalAddress{Host: text}
	}
	return awsapi.ExternalAddress{Scheme: u.Scheme, Host: u.Hostname(), Port: u.Port()}
}

// adoptListenAddresses uses the first port in the emulator's environment variables as the API port. The
// development image also opens the other ports.
func (c *Config) adoptListenAddresses(v variables) {
	addresses := v.list("GATEWAY_LISTEN")
	if len(addresses) == 0 {
		addresses = []string{net.JoinHostPort(v.get("EDGE_BIND_HOST"), v.get("EDGE_PORT"))}
	}

	var hosts, ports []string
	// Kubernetes sets FLOCI_PORT to a URL if a service is named floci.
	if port := v.get("FLOCI_PORT", "QUARKUS_HTTP_PORT"); !strings.Contains(port, "://") {
		ports = strings.Fields(port)
	}
	for _, text := range addresses {
		address := parseAddress(text)
		hosts = append(hosts, address.Host)
		if address.Port != "" {
			ports = append(ports, address.Port)
		}
	}

	c.adoptBindHosts(hosts...)
	ports = c.usablePorts(ports)
	if len(ports) > 0 {
		c.adoptPort(ports[0])
	}

	if !c.inImage() {
		return
	}
	// Before version 0.11, each service had its own port, as in SERVICES=sqs:4576.
	for _, service := range v.list("SERVICES") {
		if _, port, hasPort := strings.Cut(service, ":"); hasPort {
			ports = append(ports, port)
		}
	}
	c.emulated.extraPorts = append(c.emulated.extraPorts, c.usablePorts(ports)...)
}

// usablePorts returns the ports that can serve the API, and warns about the others.
func (c *Config) usablePorts(ports []string) (usable []string) {
	// Without --admin, the split fails and adminPort is empty, so no port is reserved for the admin API.
	_, adminPort, _ := net.SplitHostPort(c.Admin)
	for _, port := range ports {
		number, err := strconv.ParseUint(port, 10, 16)
		switch {
		case err != nil:
			c.warn("the port %q is not used because it is not a number from 1 to 65535", port)
		case number != 0 && port == adminPort:
			c.warn("the port %s does not serve the API because it is the admin port: move that port with --admin", port)
		default:
			usable = append(usable, port)
		}
	}
	return usable
}

// adoptOrigins applies the emulator's CORS variables, unless --allow-origin is set.
func (c *Config) adoptOrigins(v variables) {
	origins := v.list("FLOCI_SECURITY_EXTRA_CORS_ALLOWED_ORIGINS", "EXTRA_CORS_ALLOWED_ORIGINS")
	if v.isOn("DISABLE_CORS_CHECKS") {
		origins = []string{"*"}
	}
	if len(origins) == 0 || len(c.AllowOrigin) > 0 {
		return
	}
	c.emulated.origins = origins
}

// adoptPersistence stores data durably if the emulator's environment variables ask for persistence.
func (c *Config) adoptPersistence(v variables) {
	const flociVolume = "/app/data"
	volumes := []string{"/var/lib/localstack", "/tmp/localstack", flociVolume}
	flociKeeps := func(service string) bool {
		return cmp.Or(v.get("FLOCI_STORAGE_SERVICES_"+service+"_MODE", "FLOCI_STORAGE_MODE"), "memory") != "memory"
	}

	switch {
	case flociKeeps("SQS") || flociKeeps("SNS"):
		dir := cmp.Or(v.get("FLOCI_STORAGE_PERSISTENT_PATH"), flociVolume)
		c.persistIn("FLOCI_STORAGE_MODE", resolveIn("/app", dir))
	case v.isOn("PERSISTENCE", "PERSIST_STATE"):
		c.persistIn("PERSISTENCE", volumes...)
	case v.get("DATA_DIR") != "" && v.get("PERSISTENCE") == "":
		dir := resolveIn("/opt/code/localstack", v.get("DATA_DIR"))
		c.persistIn("DATA_DIR", append([]string{dir}, volumes...)...)
	}
}

// adoptTLS lets the image accept HTTPS besides HTTP, as LocalStack always does.
func (c *Config) adoptTLS(v variables) {
	if c.TLSCert != "" {
		return
	}

	c.emulated.optionalTLS = c.inImage() || v.isOn("FLOCI_TLS_ENABLED", "USE_SSL")
	certificate := v.get("FLOCI_TLS_CERT_PATH", "CUSTOM_SSL_CERT_PATH")
	if c.inImage() {
		c.emulated.certificateFile = certificate
		c.emulated.keyFile = cmp.Or(v.get("FLOCI_TLS_KEY_PATH"), certificate)
	} else if certificate != "" {
		c.warn("the custom certificate is not used because its path is in a container: pass --tls-cert and --tls-key")
	}
}

// adoptLogLevel sets the log level from LS_LOG, QUARKUS_LOG_LEVEL or DEBUG, unless a level other than
// "info" is configured. It applies only in the development image, because many other tools read DEBUG.
func (c *Config) adoptLogLevel(v variables) {
	if !c.inImage() || cmp.Or(c.LogLevel, "info") != "info" {
		return
	}

	level := strings.ToLower(v.get("LS_LOG", "QUARKUS_LOG_LEVEL"))
	switch {
	case level == "" && v.isOn("DEBUG"), level == "debug", strings.HasPrefix(level, "trace"):
		c.LogLevel = "debug"
	case strings.HasPrefix(level, "warn"):
		c.LogLevel = "warn"
	case level == "error":
		c.LogLevel = level
	}
}

// serviceItem matches a name in SERVICES, such as "s3,sqs:4576".
var serviceItem = regexp.MustCompile(`[a-z][a-z0-9-]*`)

// adoptServices records the services listed in SERVICES, and warns about unavailable services.
func (c *Config) adoptServices(v variables) {
	c.emulated.services = serviceItem.FindAllString(v.get("SERVICES"), -1)
	targets, _ := awsapi.ParseTargets(c.Forward) // Validate reports the error
	missing := slices.DeleteFunc(slices.Clone(c.emulated.services), func(service string) bool {
		return slices.Contains([]string{"sqs", "sns", "sts"}, service) || targets.Of(service) != nil
	})

	if c.inImage() && !c.usesMiniStack() {
		c.warn("only SQS and SNS are served, because MiniStack does not work with access keys, --require-tls or a path in --public-url")
	}
	if !c.inImage() && len(missing) > 0 {
		c.warn("SERVICES has %s, which this server lacks: pass --forward, or %s", strings.Join(missing, ", "), awsapi.ImageAdvice)
	}
}

// unsupportedVariables affect SQS, SNS or start-up, and have no equivalent in Queues.
var unsupportedVariables = []struct {
	name         string
	defaultValue string
	reason       string
}{
	{name: "SQS_DISABLE_MAX_NUMBER_OF_MESSAGE_LIMIT", reason: "a receive returns at most 10 messages, as on AWS"},
	{name: "SNS_SES_SENDER_ADDRESS", reason: "topics send no email"},
	{name: "USE_SINGLE_REGION", reason: "each region has its own queues, as on AWS"},
	{name: "AUTO_LOAD_POD", reason: "Cloud Pods are not supported"},
	{name: "EXTENSION_AUTO_INSTALL", reason: "extensions, including Terraform init hooks, are not supported"},
	{
		name:         "FLOCI_SERVICES_SQS_DEFAULT_VISIBILITY_TIMEOUT",
		defaultValue: "30",
		reason:       "set VisibilityTimeout on each queue, as on AWS",
	},
	{
		name:         "FLOCI_SERVICES_SQS_MAX_MESSAGE_SIZE",
		defaultValue: "1048576",
		reason:       "set MaximumMessageSize on each queue, as on AWS",
	},
	{name: "FLOCI_SERVICES_SQS_CLEAR_FIFO_DEDUPLICATION_CACHE_ON_PURGE", reason: `reset the server between tests instead (see "queues help test-controls")`},
}

func (c *Config) warnOfUnsupported(v variables) {
	for _, variable := range unsupportedVariables {
		if v.isOn(variable.name) && v.get(variable.name) != variable.defaultValue {
			c.warn("%s is not used: %s", variable.name, variable.reason)
		}
	}
	for _, name := range []string{"ENFORCE_IAM", "FLOCI_SERVICES_IAM_ENFORCEMENT_ENABLED", "FLOCI_AUTH_VALIDATE_SIGNATURES"} {
		if v.isOn(name) && !c.hasAccessKeys() {
			c.warn("%s is not used: signatures and policies are checked only if you define access keys with --keys", name)
		}
	}
}
