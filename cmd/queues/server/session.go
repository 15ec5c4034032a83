package server

import (
	"time"

	"queues/engine/auth/keyring"
	"queues/gateway"
	"queues/gateway/admin"
)

// sessions returns the admin port's session hooks, which are nil without access keys.
func (a *App) sessions() admin.Sessions {
	if a.keys == nil {
		return admin.Sessions{}
	}
	s := &keyring.Sessions{Keys: a.keys, Secret: a.store.Secret()}
	return admin.Sessions{
		Begin: func(token string, lasts time.Duration) (string, error) { return s.Begin(token, time.Now(), lasts) },
		Find: func(session string) (*gateway.Identity, error) {
			owner, err := s.Find(session, time.Now())
			if err != nil {
				return nil, err
			}
			return identityOf(owner), nil
		},
	}
}
