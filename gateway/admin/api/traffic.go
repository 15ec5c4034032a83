package api

import (
	"cmp"

	"queues/engine"
	"queues/gateway"
	"queues/gateway/requestlog"
)

// trafficActions maps the operations of producers and consumers to their actions.
var trafficActions = map[string]engine.Action{
	"sendMessages":   engine.ActionSend,
	"sendBytes":      engine.ActionSend,
	"publish":        engine.ActionSend,
	"receiveMessage": engine.ActionReceive,
	"acknowledge":    engine.ActionAcknowledge,
	"putWorker":      engine.ActionReceive,
	"nextBatch":      engine.ActionReceive,
	"answerBatch":    engine.ActionReceive,
}

// TargetOf returns the operation of a producer's or consumer's request by account, and the queue or topic in its path,
// without executing it. The operation is empty for any other request.
func (a *API) TargetOf(x *gateway.Exchange, account string) (operation string, target requestlog.Target) {
	to, vars, notFound := router().Find(x)
	if notFound != nil || trafficActions[to.id] == "" {
		return "", requestlog.Target{}
	}

	query, err := to.params.Parse(x.Request.URL.RawQuery)
	if err != nil {
		return "", requestlog.Target{}
	}

	r := &request{
		api:      a,
		exchange: x,
		query:    query,
		space:    engine.Namespace{Account: cmp.Or(account, a.options.Home.Account), Region: a.options.Home.Region},
	}
	if err := r.readNamespace(); err != nil {
		return "", requestlog.Target{}
	}

	return to.id, requestlog.Target{
		Name:    r.named(cmp.Or(vars["topic"], vars["name"])),
		IsTopic: vars["topic"] != "",
		Action:  trafficActions[to.id],
	}
}
