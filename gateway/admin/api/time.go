package api

import (
	"reflect"
	"time"

	"queues/engine"
	"queues/gateway/admin/apitypes"
)

// stamp wraps a time of the engine's clock for a response. [inWallTime] converts it.
func stamp(t time.Time) apitypes.Time { return apitypes.Time{Time: t, OnEngineClock: true} }

// wallStamp wraps a wall time for a response.
func wallStamp(t time.Time) apitypes.Time { return apitypes.Time{Time: t} }

// skew returns how the engine's clock differs from the wall clock.
func (r *request) skew() engine.Skew { return engine.SkewOf(r.api.engine.Clock()) }

// inWallTime returns response with every time from [stamp] converted to wall time. It returns a copy if
// anything changes, because responses share data with caches.
func inWallTime[T any](response T, skew engine.Skew) T {
	if skew.Ahead != 0 {
		convertTimes(reflect.ValueOf(&response).Elem(), skew)
	}
	return response
}

// convertTimes converts the times in v, which must be settable. It replaces whatever v points to with a copy.
func convertTimes(v reflect.Value, skew engine.Skew) {
	converted := func(old reflect.Value) reflect.Value {
		copied := reflect.New(old.Type()).Elem()
		copied.Set(old)
		convertTimes(copied, skew)
		return copied
	}

	if v.IsZero() {
		return
	}
	if v.Kind() == reflect.Struct && v.Type() == reflect.TypeFor[apitypes.Time]() {
		if t, _ := reflect.TypeAssert[apitypes.Time](v); t.OnEngineClock {
			v.Set(reflect.ValueOf(wallStamp(skew.Wall(t.Time))))
		}
		return
	}

	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				convertTimes(v.Field(i), skew)
			}
		}
	case reflect.Pointer:
		v.Set(converted(v.Elem()).Addr())
	case reflect.Interface:
		v.Set(converted(v.Elem()))
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return
		}
		empty := reflect.MakeSlice(v.Type(), 0, v.Len())
		v.Set(reflect.AppendSlice(empty, v))
		for i := range v.Len() {
			convertTimes(v.Index(i), skew)
		}
	case reflect.Map:
		copied := reflect.MakeMap(v.Type())
		for key, value := range v.Seq2() {
			copied.SetMapIndex(key, converted(value))
		}
		v.Set(copied)
	}
}
