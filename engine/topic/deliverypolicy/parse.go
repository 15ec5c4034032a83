package deliverypolicy

import (
	"math"
	"mime"
	"strings"
)

const (
	maxRetries = 100
	// maxSeconds limits both a single retry delay and the sum of all delays.
	maxSeconds = 3600
)

// ParseTopic parses a topic's DeliveryPolicy. An empty text means no policy. Every error is an [*Error].
func ParseTopic(text string) (Topic, error) {
	if text == "" {
		return Topic{}, nil
	}

	root := parseObject(text)
	root.allow("http")
	http := root.object("http")
	http.allow("defaultHealthyRetryPolicy", "defaultSicklyRetryPolicy", "defaultThrottlePolicy",
		"defaultRequestPolicy", "disableSubscriptionOverrides")

	s := sections{
		Healthy:  readRetry(http.object("defaultHealthyRetryPolicy")),
		Sickly:   readRetry(http.object("defaultSicklyRetryPolicy")),
		Throttle: readThrottle(http.object("defaultThrottlePolicy")),
		Request:  readRequest(http.object("defaultRequestPolicy")),
	}
	if !s.Request.suitsEnvelope() {
		root.reject("http.defaultRequestPolicy: Content-Type set at the Topic DeliveryPolicy level can only be application/json or text/plain.")
	}

	disableOverrides := http.flag("disableSubscriptionOverrides")

	if err := root.err(); err != nil {
		return Topic{}, err
	}
	return Topic{text: topicText(s, disableOverrides), sections: s, disableOverrides: disableOverrides}, nil
}

// ParseSubscription parses a subscription's DeliveryPolicy. An empty text means no policy. Every error is
// an [*Error]. Raw delivery allows more content types, so the policy must be parsed again when raw
// delivery is disabled.
func ParseSubscription(text string, rawDelivery bool) (Subscription, error) {
	if text == "" {
		return Subscription{}, nil
	}

	root := parseObject(text)
	root.allow("healthyRetryPolicy", "sicklyRetryPolicy", "throttlePolicy", "requestPolicy", "guaranteed")
	s := sections{
		Healthy:    readRetry(root.object("healthyRetryPolicy")),
		Sickly:     readRetry(root.object("sicklyRetryPolicy")),
		Throttle:   readThrottle(root.object("throttlePolicy")),
		Request:    readRequest(root.object("requestPolicy")),
		Guaranteed: root.flag("guaranteed"),
	}

	if !rawDelivery && !s.Request.suitsEnvelope() {
		root.reject("requestPolicy: If RawMessageDelivery is disabled the Content-Type can only be set to application/json or text/plain.")
	}
	if s.Request != nil && mediaType(s.Request.ContentType) == "" {
		root.reject("requestPolicy.headerContentType is not a valid Content-Type")
	}
	if err := root.err(); err != nil {
		return Subscription{}, err
	}
	return Subscription{text: marshal(s), sections: s}, nil
}

func readRetry(o object) *retryPolicy {
	if o.members == nil {
		return nil
	}

	o.allow("numRetries", "minDelayTarget", "maxDelayTarget",
		"numNoDelayRetries", "numMinDelayRetries", "numMaxDelayRetries", "backoffFunction")
	retries := o.integer("numRetries", 0, maxRetries)
	minDelay := o.integer("minDelayTarget", 1, maxSeconds)
	maxDelay := o.integer("maxDelayTarget", 1, maxSeconds)
	r := &retryPolicy{
		NoDelayRetries:  o.integer("numNoDelayRetries", 0, maxRetries),
		MinDelayRetries: o.integer("numMinDelayRetries", 0, maxRetries),
		MaxDelayRetries: o.integer("numMaxDelayRetries", 0, maxRetries),
		Backoff:         member[string](o, "backoffFunction", "string"),
	}

	if r.Backoff != nil && backoffFunction(*r.Backoff) == nil {
		o.reject("Invalid JSON member value [%s]: the value [%s] is not a valid backoff function", o.pathOf("backoffFunction"), *r.Backoff)
	}
	o.require("numRetries", "minDelayTarget", "maxDelayTarget")
	if o.err() != nil {
		return nil
	}

	r.Retries = *retries
	r.MinDelaySeconds = *minDelay
	r.MaxDelaySeconds = *maxDelay
	switch {
	case r.MinDelaySeconds > r.MaxDelaySeconds:
		o.reject("%s: minDelayTarget cannot be greater than maxDelayTarget", o.path)
	case r.withDefaults().backoffRetries() < 0:
		o.reject("%s: The retries of the phases cannot be more than numRetries", o.path)
	case r.withDefaults().totalSeconds() > maxSeconds:
		o.reject("%s: Total policy retry time cannot be greater than %d seconds", o.path, maxSeconds)
	}
	return r
}

func readThrottle(o object) *throttlePolicy {
	const name = "maxReceivesPerSecond"
	o.allow(name)
	rate := o.integer(name, math.MinInt32, math.MaxInt32)
	if rate == nil {
		return nil
	}

	// AWS words this minimum differently from the others.
	if *rate < 1 {
		o.reject("%s must be >= 1", o.pathOf(name))
	}
	return &throttlePolicy{MaxReceivesPerSecond: *rate}
}

func readRequest(o object) *requestPolicy {
	const name = "headerContentType"
	o.allow(name)
	contentType := member[string](o, name, "string")
	if contentType == nil {
		return nil
	}
	return &requestPolicy{ContentType: *contentType}
}

// suitsEnvelope reports whether the content type is valid without raw delivery: unset, application/json or
// text/plain.
func (r *requestPolicy) suitsEnvelope() bool {
	if r == nil {
		return true
	}
	media := mediaType(r.ContentType)
	return media == "application/json" || media == "text/plain"
}

// mediaType returns a content type without its parameters, or "" if it is not a valid Content-Type header.
func mediaType(contentType string) string {
	const maxHeaderBytes = 256
	unprintable := strings.ContainsFunc(contentType, func(c rune) bool { return c < ' ' || c > '~' })
	if unprintable || len(contentType) > maxHeaderBytes {
		return ""
	}
	media, _, err := mime.ParseMediaType(contentType)
	if err != nil || !strings.Contains(media, "/") {
		return ""
	}
	return media
}
