// Package harness builds the server's binary, and starts, awaits, calls, stops and
// kills it. Every suite below integration/ runs its servers this way.
//
//	err := harness.Build(ctx, ".", binary)
//	p := &harness.Process{Args: []string{binary, "dev", "--listen=127.0.0.1:0"}}
//	err = p.Start()
//	err = p.Await()
//	err = harness.Call(ctx, http.DefaultClient, p.URL(), "ListQueues", request.Args{}, nil)
//	err = p.Stop()
//
// The package adds no flag to a command, so it also runs older revisions and other
// programs.
package harness
