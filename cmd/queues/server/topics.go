package server

import (
	"net/url"
	"strings"

	"queues/compat/topics"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/topic"
)

// validateTopics checks the flags of topics.
func (c Config) validateTopics() error {
	base, err := url.Parse(c.TopicCertificateURL)
	isBase := err == nil && (base.Scheme == "http" || base.Scheme == "https") && base.Host != "" && base.RawQuery == ""
	return require(c.TopicCertificateURL == "" || isBase, "--topic-certificate-url: %q is not a URL such as https://sns.us-east-1.amazonaws.com", c.TopicCertificateURL)
}

// openTopics creates the topic service and the SNS API. Deliveries to HTTP endpoints and Lambda functions
// do not begin until startConsumers runs.
func (s *Server) openTopics() {
	config := &s.config
	var futureAuthorizer engine.Authorizer
	if !config.Dev && !config.hasAccessKeys() {
		authorizer := auth.New(s.log)
		authorizer.SetCacheBytes(config.memoryShare(16))
		futureAuthorizer = authorizer
	}

	s.topics = topic.New(s.engine, topic.Options{
		Consumers:            s.consumers,
		Pusher:               s.pusher,
		Functions:            s.functions,
		HasWorkersElsewhere:  s.cluster.HasWorkers,
		IsOperator:           s.credentials.isOperator,
		Log:                  s.log,
		Region:               config.Region,
		BaseURL:              s.externalAddress().BaseURL(s.endpoint("localhost")),
		FixedBaseURL:         config.PublicURL != "",
		BaseURLIsGuess:       !config.knowsOwnURL(s.Addr()),
		CertificateBaseURL:   strings.TrimSuffix(config.TopicCertificateURL, "/"),
		Unsigned:             !*config.TopicSignatures,
		FutureAuthorizer:     futureAuthorizer,
		RejectsUndeliverable: !config.Dev,
		KeepRecent:           config.showsRecent(),
		MaxRequestMemory:     int64(config.MaxRequestMemory),
	})
	s.stopOnClose(s.topics.Close)

	s.sns = topics.New(s.topics, topics.Options{
		HasAuthorizer:     s.engine.HasAuthorizer(),
		IsStated:          auth.StatedKeys(s.engine),
		Lenient:           config.Dev,
		CreateOnSubscribe: beforeLocalStack41.MatchString(config.likeVersion),
	})
}
