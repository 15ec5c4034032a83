package compat

import (
	"context"
	"maps"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// createQueue creates a queue, or returns the existing one if all given attributes and tags match.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_CreateQueue.html
func (s *Service) createQueue(ctx context.Context, c Caller, in *sqs.CreateQueueInput) (Result, *protocol.Error) {
	// An invalid value counts as false until the attributes are validated below.
	fifo, _ := parseBool(in.Attributes[attrFifoQueue])
	if err := checkName(in.QueueName, fifo); err != nil {
		return Result{}, err
	}

	kind := engine.Standard
	if fifo {
		kind = engine.FIFO
	}

	name := engine.QueueName{Namespace: engine.Namespace{Account: c.Account, Region: c.Region}, Name: *in.QueueName}
	existing, err := s.existingQueue(ctx, c, name, in.Tags)
	if err != nil {
		return Result{}, err
	}

	reader := &attributeReader{
		ctx:             ctx,
		service:         s,
		who:             new(c.Who()),
		queue:           name,
		kind:            kind,
		creating:        true,
		existing:        existing,
		enforcePolicies: s.engine.HasAuthorizer(),
	}
	alreadyExtended := existing != nil && extendsDelay(existing.Tags)
	reader.extendsDelay = extendsDelay(in.Tags) || alreadyExtended
	if c.Lenient {
		in.Attributes = reader.repair(in.Attributes, in.Tags)
	}

	edit, err := reader.read(in.Attributes)
	if err != nil {
		return Result{}, err
	}
	if err := checkActionNames(c, in.Attributes[attrPolicy], existing); err != nil {
		return Result{}, err
	}

	if err := CheckTags(in.Tags); err != nil {
		return Result{}, err
	}
	if len(in.Tags) > MaxTags {
		return Result{}, tooManyTags(name.Name)
	}

	requiredTags := in.Tags
	if c.Lenient { // LocalStack does not compare tags
		requiredTags = nil
	}
	if existing != nil {
		// A client may repeat the attributes that it created the queue with, or those that it has read.
		matchesStored := checkExisting(existing, edit, requiredTags) == nil
		if matchesStored || checkExisting(s.engine.AsReported(ctx, existing), edit, requiredTags) == nil {
			return s.confirmExisting(c, existing, edit)
		}
	}

	settings := DefaultSettings()
	if err := edit.apply(&settings); err != nil {
		return Result{}, err
	}
	setListed(&settings, in.Tags, !c.IsFile)

	res, failure := s.engine.CreateQueue(ctx, c.Who(), engine.CreateQueueParams{
		Name:          name,
		Kind:          kind,
		DedupPerGroup: settings.Extra[attrDeduplicationScope] == scopeGroup,
		Settings:      settings,
		Tags:          in.Tags,
	})
	if failure != nil {
		return Result{}, translate(failure, errorContext{Queue: name.Name, Redrive: in.Attributes[attrRedrivePolicy]})
	}
	if !res.Created {
		if err := checkExisting(res.Queue, edit, requiredTags); err != nil {
			return Result{}, err
		}
	}

	result := createQueueResult(c, name)
	result.Created = res.Created
	result.Warning = reader.warning
	return result, nil
}

// confirmExisting returns the result for a queue that matches the request. Managed encryption is the default, so a
// request for it also matches a queue that the server cannot encrypt. Such a request fails.
func (s *Service) confirmExisting(c Caller, q *engine.Queue, e edit) (Result, *protocol.Error) {
	wanted := q.Clone()
	for _, set := range e.settings {
		set(&wanted)
	}
	if err := s.engine.CheckEncryption(q.Name.Namespace, q.Extra, wanted.Extra); err != nil {
		return Result{}, translate(err, errorContext{Queue: q.Name.Name})
	}
	return createQueueResult(c, q.Name), nil
}

// existingQueue returns the queue with that name, or nil.
func (s *Service) existingQueue(ctx context.Context, c Caller, name engine.QueueName, tags map[string]string) (*engine.Queue, *protocol.Error) {
	unlessMissing := func(err error) *protocol.Error {
		if engine.ErrorCode(err) == engine.QueueNotFound {
			return nil
		}
		return translate(err, errorContext{Queue: name.Name, URL: c.QueueURL(name)})
	}

	q, err := s.engine.OpenWith(ctx, engine.Access{
		Who:    c.Who(),
		Action: engine.ActionCreate,
		Name:   name,
		Tags:   tags,
	})
	if err != nil {
		return nil, unlessMissing(err)
	}

	if err := s.engine.ConfirmCreated(ctx, q.Name); err != nil {
		return nil, unlessMissing(err)
	}

	return q.Queue, nil
}

// createQueueResult returns the CreateQueue result, which contains the queue's URL.
func createQueueResult(c Caller, name engine.QueueName) Result {
	url := c.QueueURL(name)
	return Result{Output: &sqs.CreateQueueOutput{QueueURL: &url}}
}

// checkExisting returns QueueNameExists unless the queue already has the edit's attributes and the given tags.
func checkExisting(q *engine.Queue, e edit, tags map[string]string) *protocol.Error {
	const text = "A queue already exists with the same name and a different value for "

	if attr := e.firstDifference(q); attr != "" {
		exists := sqs.QueueNameExists.New(text + "attribute " + attr)
		if attr == attrPolicy {
			exists.Cause = ErrPolicyDiffers
		}
		return exists
	}

	for key, want := range tags {
		if have, ok := q.Tags[key]; !ok || have != want {
			return causedBy(ErrTagsDiffer, sqs.QueueNameExists.New(text+"tags ")) // AWS's text ends in a space
		}
	}
	return nil
}

// firstDifference returns the first attribute that the edit would change, or "".
func (e edit) firstDifference(q *engine.Queue) string {
	wanted := *q
	wanted.Extra = maps.Clone(q.Extra)
	for _, set := range e.settings {
		set(&wanted.Settings)
	}

	for _, name := range e.names {
		want, ok := attributes[name].Get(&wanted, engine.Counts{})
		have, had := attributes[name].Get(q, engine.Counts{})
		if ok != had || !sameValue(name, want, have) {
			return name
		}
	}
	return ""
}

// sameValue reports whether two values of an attribute are equivalent.
func sameValue(name, a, b string) bool {
	if a == b {
		return true
	}
	return name == attrPolicy && SameJSON(withoutSids(a), withoutSids(b))
}
