package server

import "context"

// runUntilReplaced is Run. Windows has no signal that asks for a restart, and a process cannot
// replace its program.
func (s *Server) runUntilReplaced(ctx context.Context) error { return s.Run(ctx) }
