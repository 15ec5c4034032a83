package cli

import (
	"reflect"

	"queues/gateway/admin/apitypes"
)

// JSONTypes returns the types of the JSON that scripts may read, by their heading in the reference page json.md.
func JSONTypes() map[string]reflect.Type {
	return map[string]reflect.Type{
		"queues list":            reflect.TypeFor[apitypes.Queue](),
		"queues show":            reflect.TypeFor[shownQueue](),
		"queues show PATTERN":    reflect.TypeFor[queuesSearch](),
		"queues show --save":     reflect.TypeFor[savedMessages](),
		"queues purge PATTERN":   reflect.TypeFor[erasureResult](),
		"Queue details":          reflect.TypeFor[apitypes.QueueDetail](),
		"Clients":                reflect.TypeFor[apitypes.Callers](),
		"queues status":          reflect.TypeFor[serverStatus](),
		"Messages":               reflect.TypeFor[apitypes.ExportedMessage](),
		"queues consumer create": reflect.TypeFor[apitypes.ConsumerDetail](),
	}
}
