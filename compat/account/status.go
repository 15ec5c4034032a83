package account

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
)

// Advice tells an operator how to continue with a queue, a topic or the account.
type Advice struct {
	// Blockers are sentences about what must be resolved or accepted before the next step.
	Blockers []string
	// Next is the command for the next step. It is empty if there is nothing to run yet, or nothing left to do.
	Next string
}

// TopicStatus describes a topic of the attached account.
type TopicStatus struct {
	Topic *topic.Topic
	Stage upstream.Stage
	// Reverted is why the server has moved the topic back to Proxy, or empty.
	Reverted string
	Advice
}

// Status describes the migration of one namespace.
type Status struct {
	// Account is the zero value unless the namespace is attached.
	Account upstream.Account
	// Advice applies to the account.
	Advice
	// Queues has the advice for each queue that has an upstream.
	Queues map[engine.QueueID]Advice
	Topics []TopicStatus
	// NotImported has the resources that exist only on AWS, because their import has failed.
	NotImported []upstream.Resource
}

// Status reports how far a namespace has been migrated from AWS, what blocks its queues and topics, and
// which commands to run next. It does not call AWS or check permissions.
func (s *Service) Status(ctx context.Context, space engine.Namespace) (Status, error) {
	a, err := s.attachment.Load(ctx)
	if err != nil {
		return Status{}, err
	}
	b := statusBuilder{Service: s, states: map[upstream.ResourceName]upstream.Resource{}, pausedWithTopic: map[engine.QueueName]bool{}}
	b.status.Queues = map[engine.QueueID]Advice{}
	if a.Namespace() == space {
		b.status.Account = a
		b.access = s.newAccessCheck(space)
		if err := b.addAttached(ctx); err != nil {
			return Status{}, err
		}
	}
	if err := b.addQueues(ctx, space); err != nil {
		return Status{}, err
	}
	if b.status.Account.Exists() {
		b.status.Advice = b.accountAdvice()
	}
	return b.status, nil
}

type statusBuilder struct {
	*Service
	status Status
	// access is nil unless the namespace is attached.
	access *accessCheck
	states map[upstream.ResourceName]upstream.Resource
	// pausedWithTopic has the queues of FIFO topics in Proxy, which must be switched together with their topic.
	pausedWithTopic map[engine.QueueName]bool
	// hasWorkLeft is true if a queue or a topic can still become Local.
	hasWorkLeft bool
	// stayOnAWS names the topics that cannot become Local.
	stayOnAWS []string
}

// addAttached adds the attached AWS account's topics to the migration status, along with the queues and
// topics that could not be imported. It also fills b.states.
func (b *statusBuilder) addAttached(ctx context.Context) error {
	queues, topics, err := b.localResources(ctx, b.status.Account.Namespace())
	if err != nil {
		return err
	}
	exists := map[upstream.ResourceName]bool{}
	for _, q := range queues {
		exists[queueResource(q.Name.Name)] = true
	}
	for _, t := range topics {
		exists[topicResource(t.Name.Name)] = true
		if err := b.addTopic(ctx, t.Name); err != nil {
			return err
		}
	}
	for _, state := range b.attachment.CachedResources() {
		b.states[state.ResourceName] = state
		if state.Error != "" && !exists[state.ResourceName] {
			b.status.NotImported = append(b.status.NotImported, state)
		}
	}
	return nil
}

func (b *statusBuilder) addTopic(ctx context.Context, name topic.Name) error {
	t, err := b.findTopic(ctx, name)
	if err != nil || t.Topic == nil {
		return err
	}
	state, err := b.attachment.Resource(ctx, topicResource(name.Name))
	if err != nil {
		return err
	}
	blockers, err := b.topicBlockers(ctx, t, state)
	if err != nil {
		return err
	}
	advice := Advice{Blockers: slices.Concat(syncProblems(state), b.access.topicDenials(t.Topic), blockers)}
	command := "queues migrate switch --topic " + name.Name + " --to "
	switch {
	case len(state.Missing) > 0:
		advice.Next = command + string(stageOf(state))
	case !state.IsLocal && len(blockers) == 0:
		advice.Next = command + "local"
		if name.FIFO() {
			advice.Blockers = append(advice.Blockers, fifoTopicAdvice)
			advice.Next += " --force"
		}
	}
	if slices.ContainsFunc(state.AWSOnly, func(a upstream.AWSOnly) bool { return !a.IsTemporary }) {
		b.stayOnAWS = append(b.stayOnAWS, name.Name)
	} else if !state.IsLocal || len(blockers) > 0 {
		b.hasWorkLeft = true
	}
	if name.FIFO() && !state.IsLocal {
		for _, sub := range t.Subscriptions() {
			b.pausedWithTopic[sub.Queue] = true
		}
	}
	b.status.Topics = append(b.status.Topics, TopicStatus{Topic: t.Topic, Stage: stageOf(state), Reverted: state.Reverted, Advice: advice})
	return nil
}

func (b *statusBuilder) addQueues(ctx context.Context, space engine.Namespace) error {
	upstreams := map[*engine.Queue]upstream.Status{}
	followsSource := map[engine.QueueName]bool{}
	for _, u := range b.o.Upstreams.All() {
		q, err := b.findQueue(ctx, u.Queue)
		if err != nil {
			return err
		}
		if q == nil || u.Queue.Namespace != space {
			continue
		}
		upstreams[q] = u
		if q.Redrive != nil && u.Target != upstream.Local {
			followsSource[q.Redrive.Target] = true
		}
	}
	for q, u := range upstreams {
		facts, err := b.queueFactsOf(ctx, q, u)
		if err != nil {
			return err
		}
		// Queues with their own redrive policy keep their command, because they may form a cycle.
		b.status.Queues[u.QueueID] = b.queueAdvice(q, u, facts, followsSource[q.Name] && q.Redrive == nil)
		b.hasWorkLeft = b.hasWorkLeft || u.Stage != upstream.Local || b.o.Upstreams.CannotPull(q) != ""
	}
	return nil
}

// queueFacts are the stored facts on which the advice for a queue depends.
type queueFacts struct {
	// localMessages is set only in Proxy.
	localMessages int64
	// risks are the risks of leaving Proxy or, in a later stage, the risks that remain.
	risks []string
	// senders is set only in Local.
	senders []string
}

func (b *statusBuilder) queueFactsOf(ctx context.Context, q *engine.Queue, u upstream.Status) (facts queueFacts, err error) {
	if u.Stage == upstream.Local && !b.status.Account.Exists() {
		facts.senders, err = b.o.Upstreams.RemainingSenders(ctx, q, compat.PolicyOf(q))
	}
	encrypts, _ := b.engine.Encrypts(q) // CannotPull reports an error
	facts.risks = upstream.EncryptionRisks(q, encrypts)
	if u.Stage != upstream.Proxy {
		return facts, err
	}
	counts, err := b.engine.Local(q).Counts(ctx)
	facts.localMessages = counts.Visible + counts.InFlight + counts.Delayed
	if err == nil {
		var risks []string
		risks, err = b.o.Upstreams.SwitchRisks(ctx, q)
		facts.risks = append(risks, facts.risks...)
	}
	if engine.HasCode(err, engine.QueueNotFound) { // deleted just now
		return facts, nil
	}
	return facts, err
}

// queueAdvice returns what blocks a queue's migration from AWS, and the "queues migrate" command to run
// next. It suggests no new stage if followsSource is true, because a dead-letter queue is switched with
// its source queues.
func (b *statusBuilder) queueAdvice(q *engine.Queue, u upstream.Status, facts queueFacts, followsSource bool) Advice {
	name := q.Name.Name
	isAttached := b.status.Account.Exists()
	state := b.states[queueResource(name)]
	advice := Advice{Blockers: syncProblems(state)}
	block := func(text string) { advice.Blockers = append(advice.Blockers, text) }
	if isAttached {
		advice.Blockers = append(advice.Blockers, b.access.queueDenials(q)...)
	}
	if u.Stage != upstream.Proxy { // a queue can get a KMS key after its switch
		advice.Blockers = append(advice.Blockers, facts.risks...)
	}
	if u.Failure != nil {
		block("Calls to its upstream fail: " + u.Failure.Text + ".")
	}
	command := "queues migrate switch " + name + " --to "
	cannotPull := b.o.Upstreams.CannotPull(q)
	switch {
	case u.Paused:
		block("Its upstream is paused because the data was copied or restored.")
		advice.Next = "queues migrate resume"
		if !isAttached {
			advice.Next += " " + name
		}
	case len(state.Missing) > 0:
		advice.Next = command + string(u.Target)
	case u.IsReturning:
		block("The return of its local messages has not finished.")
		advice.Next = "queues migrate return " + name
	case facts.localMessages > 0:
		block(fmt.Sprintf("Local messages: %d. Consumers of the upstream do not get them.", facts.localMessages))
		if q.Kind == engine.FIFO {
			block(upstream.BlockedByLocalMessages)
		}
		advice.Next = "queues migrate return " + name
	case cannotPull != "" && u.Stage != upstream.Proxy:
		block(cannotPull)
		advice.Next = command + "proxy"
	case followsSource:
		return advice
	case cannotPull != "":
		block(cannotPull)
	case u.Stage == upstream.Proxy:
		advice.Next = command + "pull"
		// Only an attached queue is known to have the same settings as its upstream.
		if risks := upstream.PullRisks(q); len(risks) > 0 && isAttached {
			advice.Blockers = append(advice.Blockers, risks...)
			advice.Next += " --force"
		}
		if len(facts.risks) > 0 {
			advice.Blockers = append(advice.Blockers, facts.risks...)
			advice.Next = ""
		}
	case u.Stage == upstream.Local && isAttached:
		return advice
	case len(facts.senders) > 0:
		block("Keep its upstream for as long as these send to it: " + strings.Join(facts.senders, ", ") + ".")
	case u.Stage == upstream.Local && u.RemovalWait > 0:
		block(fmt.Sprintf("Its upstream was in use recently, and can be detached after %s without new messages.", u.RemovalWait))
	case u.Stage == upstream.Local:
		advice.Next = "queues migrate detach " + name
	case q.Kind == engine.FIFO && b.pausedWithTopic[q.Name]:
		block(fifoTopicAdvice)
		advice.Next = command + "local --force"
	case u.WaitsFor != "":
		block("The switch to local waits for " + u.WaitsFor + ".")
	default:
		advice.Next = command + "local"
	}
	return advice
}

func (b *statusBuilder) accountAdvice() (advice Advice) {
	a := b.status.Account
	if problem := b.accountProblem(a); problem != "" {
		advice.Blockers = []string{problem}
	}
	switch {
	case a.Paused:
		advice.Next = "queues migrate resume"
	case b.hasWorkLeft, a.SyncError != "", len(b.status.NotImported) > 0, len(b.status.Queues)+len(b.status.Topics) == 0:
		return advice
	case len(b.stayOnAWS) > 0:
		const text = "These topics must stay on AWS, so point their publishers at AWS before you detach: %s."
		advice.Blockers = append(advice.Blockers, fmt.Sprintf(text, strings.Join(b.stayOnAWS, ", ")))
		advice.Next = "queues migrate detach --force"
	default:
		advice.Next = "queues migrate detach"
	}
	return advice
}

// accountProblem returns a sentence about what is wrong with the whole account, or "".
func (s *Service) accountProblem(a upstream.Account) string {
	if reason := s.unusable(a); reason != "" {
		return strings.ToUpper(reason[:1]) + reason[1:] + "."
	}
	if a.SyncError != "" {
		return "The attached AWS account cannot be synced: " + a.SyncError + "."
	}
	return ""
}

func syncProblems(state upstream.Resource) (problems []string) {
	if state.Error != "" {
		problems = append(problems, fmt.Sprintf("The %s cannot be imported from AWS: %s.", state.ResourceName, state.Error))
	}
	if len(state.Missing) > 0 {
		const text = "This server has kept what was removed from the %s on AWS: %s. Restore it on AWS, or accept the removal by switching the %[1]s to its current stage again."
		problems = append(problems, fmt.Sprintf(text, state.ResourceName, strings.Join(state.Missing, ", ")))
	}
	if state.PublishError != "" {
		problems = append(problems, fmt.Sprintf("Publishes to the %s fail: %s.", state.ResourceName, state.PublishError))
	}
	return problems
}

// Problems describes everything about the attached account that needs an operator's attention. It
// reads only memory.
func (s *Service) Problems() (problems []string) {
	a := s.attachment.Cached()
	if !a.Exists() {
		return nil
	}
	if problem := s.accountProblem(a); problem != "" {
		problems = append(problems, problem)
	}
	for _, state := range s.attachment.CachedResources() {
		problems = append(problems, syncProblems(state)...)
		if state.CallError != "" {
			problems = append(problems, fmt.Sprintf("Calls to the %s can fail. %s", state.ResourceName, state.CallError))
		}
		if state.Reverted != "" {
			problems = append(problems, fmt.Sprintf("The topic %s has returned to proxy until it is switched again. %s", state.Name, state.Reverted))
		}
	}
	return problems
}
