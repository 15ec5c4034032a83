package server

import (
	"queues/compat"
	"queues/gateway"
	"queues/gateway/awsapi"
	"queues/gateway/rest"
)

// route returns the API that dispatches the requests of one port. SQS calls may use any
// path. So the Queues API gets a request on its own paths only if it has a token or is
// not an SQS call.
func (s *Server) route(like awsapi.Like) gateway.API {
	options := s.sqsOptions(like)
	var sqsAPI gateway.API = awsapi.NewSQS(options)
	var snsAPI gateway.API = &awsapi.SNS{Service: s.account.SNS(), Certificate: s.topics.Certificate, SQS: options}
	queuesAPI := s.queuesAPI()
	if wrap := s.config.Hooks.WrapAPI; wrap != nil {
		sqsAPI = wrap(sqsAPI, true)
		snsAPI = wrap(snsAPI, false)
		queuesAPI = wrap(queuesAPI, false)
	}

	awsAPIs := awsapi.Router{
		SQS:        sqsAPI,
		SNS:        snsAPI,
		Probes:     s.probes,
		OpenID:     s.credentials.openID,
		CanForward: s.config.Dev,
	}
	return gateway.APISelector(func(x *gateway.Exchange) gateway.API {
		if x.HasEndpointToken() {
			return awsAPIs.Choose(x)
		}
		if rest.IsAPIPath(x.Request.URL.Path) && (rest.HasToken(x) || rest.IsUpload(x.Request) || !awsapi.IsAWSCall(x)) {
			return queuesAPI
		}
		return awsAPIs.Choose(x)
	})
}

func (s *Server) sqsOptions(like awsapi.Like) awsapi.Options {
	o := awsapi.Options{
		Service:     s.account.SQS(),
		Like:        like,
		External:    s.externalAddress(),
		Account:     s.config.Account,
		Region:      s.config.Region,
		CheckRegion: s.engine.CheckRegion,
		HealthURL:   s.healthURL,
		ConsoleURL:  s.ConsoleURL,
		Keys:        s.credentials.keys != nil,
	}
	if s.config.Dev || o.Keys {
		o.Lister = compat.New(s.engine)
	}
	return o
}

func (s *Server) queuesAPI() gateway.API {
	var limits rest.Limits
	if *s.config.APILimits {
		limits = rest.DefaultLimits()
	}
	return rest.New(rest.Options{
		Engine:        s.engine,
		Subscriptions: s.subscriptions,
		Limits:        limits,
		Effects:       s.effects,
	})
}
