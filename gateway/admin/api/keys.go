package api

import (
	"queues/engine/auth/keyring"
	"queues/gateway/admin/apitypes"
)

func listKeys(r *request) (any, error) {
	list := apitypes.KeyList{Keys: []apitypes.Key{}}
	if r.api.options.LastUses == nil {
		return list, nil
	}

	lastUses, err := r.api.options.LastUses(r.ctx)
	if err != nil {
		return nil, err
	}

	add := func(c *keyring.Credential) {
		list.Keys = append(list.Keys, apitypes.Key{
			ID:        c.ID,
			Principal: c.Owner.Who.ARN,
			Disabled:  c.Disabled,
			Expires:   wallStamp(c.EffectiveExpiry()),
			LastUsed:  wallStamp(lastUses[c.ID]),
		})
	}

	for _, p := range r.api.options.Principals() {
		for _, k := range p.Keys {
			add(&k.Credential)
		}
		for _, t := range p.Tokens {
			add(&t.Credential)
		}
	}
	return list, nil
}
