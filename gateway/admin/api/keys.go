package api

import (
	"queues/engine/auth/keyring"
	"queues/gateway/admin/apitypes"
)

func listKeys(a *API, r *request) (any, error) {
	if err := r.operate(); err != nil {
		return nil, err
	}
	list := apitypes.KeyList{Keys: []apitypes.Key{}}
	if a.o.LastUses == nil {
		return list, nil
	}
	lastUses, err := a.o.LastUses(r.ctx)
	if err != nil {
		return nil, err
	}
	add := func(c *keyring.Credential) {
		list.Keys = append(list.Keys, apitypes.Key{
			ID: c.ID, Principal: c.Owner.Who.ARN, Disabled: c.Disabled, Expires: stamp(c.End()), LastUsed: stamp(lastUses[c.ID]),
		})
	}
	for _, p := range a.o.Principals() {
		for _, k := range p.Keys {
			add(&k.Credential)
		}
		for _, t := range p.Tokens {
			add(&t.Credential)
		}
	}
	return list, nil
}
