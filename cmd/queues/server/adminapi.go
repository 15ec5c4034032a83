package server

import (
	"net/netip"

	"queues/engine"
	"queues/gateway/admin/api"
	"queues/gateway/awsapi"
)

// adminAPI builds the admin API.
func (a *App) adminAPI() *api.API {
	return api.New(api.Options{
		Engine:        a.engine,
		Calls:         a.calls,
		Survey:        a.survey,
		Store:         a.store.Status,
		Home:          engine.Namespace{Account: a.config.Account, Region: a.config.Region},
		OneRegion:     a.config.Like == awsapi.ElasticMQ,
		Triage:        a.triage,
		Functions:     a.functions.Ports,
		Consumers:     a.consumers,
		Subscriptions: a.subscriptions,
		Files:         a.files(),
		FileTrouble:   a.fileTrouble,
		Encryption:    a.encrypted.Status,
		Rewrap:        a.encrypted.Rewrap,
		RotateHandles: a.rotateHandles,
		Bench:         a.benchBanner,
		Version:       Version(),
		Endpoint:      a.endpoint,
		MayOperate:    a.mayOperate,
	})
}

// consoleURL returns the console's URL for a local browser; empty without
// an admin port.
func (a *App) consoleURL() string {
	if a.adminListener == nil {
		return ""
	}
	address := Reachable(a.AdminAddr(), "localhost")
	url := a.urlOf(address)
	// The certificate's name would not reach a loopback port, which needs no TLS anyway.
	if at, err := netip.ParseAddrPort(a.AdminAddr()); err == nil && at.Addr().IsLoopback() && url != a.scheme()+address {
		url = "http://" + address
	}
	return url + "/"
}
