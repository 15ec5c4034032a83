package attached

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
)

// Finding is a result of [Service.Check]. Its resource name is zero if it concerns the whole account.
type Finding struct {
	upstream.ResourceName
	upstream.Finding
}

// findings collects the results for one resource.
type findings []upstream.Finding

// add appends a finding, unless it is a repetition.
func (f *findings) add(level upstream.Level, format string, args ...any) {
	if found := (upstream.Finding{Level: level, Text: fmt.Sprintf(format, args...)}); !slices.Contains(*f, found) {
		*f = append(*f, found)
	}
}

// stops returns the texts of the findings that have the level Stop.
func (f findings) stops() (texts []string) {
	for _, one := range f {
		if one.Level == upstream.Stop {
			texts = append(texts, one.Text)
		}
	}
	return texts
}

func (f findings) of(resource upstream.ResourceName) (all []Finding) {
	for _, one := range f {
		all = append(all, Finding{ResourceName: resource, Finding: one})
	}
	return all
}

// Check reports where calls through this server would behave differently from direct calls to the attached
// account, judging by the last sync and the keys file. It covers all queues and topics, including those that
// a policy hides from who, so it requires queue:Operate. It changes nothing on AWS.
// [Service.CheckQueue] has the checks that also apply to a queue without an attached account.
func (s *Service) Check(ctx context.Context, who engine.Principal) ([]Finding, error) {
	a, err := s.requireAttached(ctx, who)
	if err != nil {
		return nil, err
	}

	queues, topics, err := s.localResources(ctx, a.Namespace())
	if err != nil {
		return nil, err
	}

	access := s.newAccessCheck(a.Namespace())
	general := s.checkAccount(a, queues)
	access.checkPrincipals(&general)
	all := general.of(upstream.ResourceName{})

	for _, state := range s.attachment.CachedResources() {
		var f findings
		const remedy = `Fix the cause, and run "queues migrate attach" again.`
		switch outdated := outdatedPolicy(state); {
		case state.Error != "" && policyDiffers(state):
			f.add(upstream.Stop, "It cannot be imported, so it keeps its previous policy, including any permission that was revoked on AWS: %s. %s", state.Error, remedy)
		case state.Error != "":
			f.add(upstream.Stop, "It cannot be imported: %s. %s", state.Error, remedy)
		case state.IsOutdated:
			f.add(upstream.Stop, "%s", outdated)
		case outdated != "":
			f.add(upstream.Note, "%s", outdated)
		}
		all = append(all, f.of(state.ResourceName)...)
	}

	for _, q := range queues {
		var f findings
		access.checkResource(&f, access.onQueue(q))
		all = append(all, f.of(queueResource(q.Name.Name))...)
	}

	c, err := s.connect()
	if err != nil {
		// The findings about the account already say why the connection fails.
		return all, nil
	}
	defer waitForAWS(who.Request)()
	ctx, cancel := context.WithTimeout(ctx, operatorWait)
	defer cancel()

	ofTopics := make([]findings, len(topics))
	err = inParallel(parallelImports, len(topics), func(i int) error {
		t := topics[i]
		access.checkResource(&ofTopics[i], access.onTopic(t))
		return c.checkTopic(ctx, &ofTopics[i], t.Name)
	})
	if err != nil {
		return nil, err
	}

	for i, t := range topics {
		all = append(all, ofTopics[i].of(topicResource(t.Name.Name))...)
	}
	return all, nil
}

// CheckQueue returns the result of [upstream.Service.CheckQueue]. For a queue outside the attached account, which
// [Service.Check] does not cover, it adds a stop for each Deny of the local policies that has no effect.
func (s *Service) CheckQueue(ctx context.Context, who engine.Principal, name engine.QueueName) ([]upstream.Finding, error) {
	if s.engine.IsAttached(name.Namespace) {
		return s.checkAttachedQueue(ctx, who, name)
	}

	found, err := s.options.Upstreams.CheckQueue(ctx, who, name)
	if err != nil {
		return nil, err
	}

	q, err := s.engine.LookupName(ctx, name)
	if err != nil {
		return nil, err
	}

	access := s.newAccessCheck(name.Namespace)
	return append(access.unenforcedDenials(access.onQueue(q)), found...), nil
}

// checkAttachedQueue looks for a queue's dead-letter sources before it checks the queue, as a switch does.
func (s *Service) checkAttachedQueue(ctx context.Context, who engine.Principal, name engine.QueueName) ([]upstream.Finding, error) {
	a, err := s.requireAttached(ctx, who)
	if err != nil {
		return nil, err
	}

	g, err := s.engine.Open(ctx, who, engine.ActionConfigure, name)
	if err != nil {
		return nil, err
	}

	var ofSources findings
	if s.unusable(a) == "" { // the check of the account reports why it is unusable
		const force = false
		ofSources = s.checkSources(ctx, who, g.Queue, force)
	}

	found, err := s.options.Upstreams.CheckQueue(ctx, who, name)
	if err != nil {
		return nil, err
	}
	return append(found, ofSources...), nil
}

func (s *Service) checkAccount(a upstream.Account, queues []*engine.Queue) (f findings) {
	if problem := s.accountProblem(a); problem != "" {
		f.add(upstream.Stop, "%s", problem)
	}

	switch {
	case a.TopicsError == (&DeniedError{Permission: "sns:ListTopics"}).Error():
		f.add(upstream.Stop, "Topics cannot be imported: %s.", a.TopicsError)
	case a.TopicsError != "":
		f.add(upstream.Note, "Topics cannot be imported, so the application must not call SNS through this server: %s.", a.TopicsError)
	}

	if !s.engine.HasAuthorizer() {
		f.add(upstream.Stop, "This server has no access keys, so anyone who reaches it can change or delete resources on AWS. Start it with --keys.")
	}

	isPlain := func(q *engine.Queue) bool {
		encrypts, err := s.engine.Encrypts(q)
		return !encrypts && err == nil
	}
	if slices.ContainsFunc(queues, isPlain) {
		f.add(upstream.Note, "Unlike SQS by default, this server stores the messages of some queues in plain text. See --encryption-keys.")
	}

	return f
}

// probePublish returns an error unless AWS accepts the server's publishes to a topic. It publishes nothing, because it
// sends an empty batch, which is invalid.
func (c *connection) probePublish(ctx context.Context, name topic.Name) error {
	in := &sns.PublishBatchInput{TopicARN: new(name.ARN()), Entries: []sns.PublishBatchRequestEntry{}}
	_, err := read[sns.PublishBatchOutput](ctx, c, sns.Service, sns.PublishBatch, in)
	const forbidden = 403
	if e, ok := errors.AsType[*protocol.Error](err); ok && IsPermanent(err) && e.Kind.Status != forbidden && !isNotFound(err) {
		return nil
	}
	return err
}

// checkTopic checks that the server can forward a topic's publishes, and could deliver them itself.
func (c *connection) checkTopic(ctx context.Context, f *findings, name topic.Name) error {
	t, err := c.findTopic(ctx, name)
	if err != nil {
		return err
	}
	if t.Topic == nil {
		return nil
	}

	state, err := c.attachment.Resource(ctx, topicResource(name.Name))
	if err != nil {
		return err
	}

	err = c.probePublish(ctx, name)
	denied, isDenied := errors.AsType[*DeniedError](err)
	switch {
	case isDenied:
		f.add(upstream.Stop, "%v, and make sure that the topic's policy admits that role.", denied)
	case err == nil:
		f.add(upstream.OK, "Subscribed queues: %d.", len(t.Subscriptions()))
	default:
		f.add(upstream.Stop, "It is unknown whether the server may publish on AWS: %s. Repeat the check.", textOf(err))
	}
	c.recordPublish(ctx, state, err)

	if key := t.Attributes[topic.KMSMasterKeyID]; key != "" {
		f.add(upstream.Note, "AWS encrypts it under %s, so the server's credentials need kms:Decrypt and kms:GenerateDataKey. "+
			"The key's policy does not restrict this server's callers, so restrict them in the topic's policy or the keys file.", protocol.Clip(key, 200))
	}
	if risk := protectionRisk(state); risk != "" {
		f.add(upstream.Stop, "%s", risk)
	}

	for _, reason := range state.AWSOnly {
		level := upstream.Note
		if reason.IsTemporary {
			level = upstream.Stop
		}
		f.add(level, "It stays in proxy. %s", reason.Text)
	}
	if len(state.AWSOnly) > 0 {
		return nil
	}

	for _, queue := range queuesOf(t) {
		q, err := c.findQueue(ctx, queue)
		if err != nil {
			return err
		}

		switch {
		case q == nil:
			f.add(upstream.Note, "It stays in proxy, because its queue %s does not exist or has not been imported.", queue.Name)
		case !c.options.Topics.QueueAllows(ctx, name, q):
			f.add(upstream.Stop, "%s", c.policyBlocker(ctx, t, queue))
		}
	}
	return nil
}
