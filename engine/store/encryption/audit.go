package encryption

import (
	"context"
	"strconv"
	"strings"

	"queues/engine/base/audit"
)

// auditChanges records how a file differs from the one in use. k.mu must be held.
func (k *Keys) auditChanges(next *File) {
	if k.audit != nil && k.file != nil {
		k.audit.ChangeAll(audit.WithFile(context.Background(), k.path), "encryption_key", settingTexts(k.file), settingTexts(next))
	}
}

func settingTexts(f *File) map[string]audit.Settings {
	keys := map[string]audit.Settings{}
	for _, key := range f.Keys {
		texts := audit.Settings{"aliases": strings.Join(key.Aliases, ","), "account": key.Account, "enabled": strconv.FormatBool(key.Enabled)}
		for _, v := range key.Versions {
			texts["version:"+strconv.Itoa(v.Number)] = audit.Secret(string(v.handleSecret))
		}
		keys[key.Name] = texts
	}
	return keys
}
