// Package flagparse holds the rules for flags that the commands and queuestest share.
package flagparse

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/server"
	"queues/engine"
)

// New is like [kong.New], but adds the value formats and defaults that the tags of [server.Config] need.
func New(grammar any, options ...kong.Option) (*kong.Kong, error) {
	common := []kong.Option{
		kong.TypeMapper(reflect.TypeFor[time.Duration](), kong.MapperFunc(decodeDuration)),
		kong.KindMapper(reflect.Bool, boolMapper{}),
		kong.Vars{
			"max_request_memory": server.DefaultMaxRequestMemory().String(),
			"max_connections":    strconv.Itoa(server.DefaultMaxConnections()),
		},
	}
	return kong.New(grammar, append(common, options...)...)
}

// decodeDuration also accepts days, such as 3d.
func decodeDuration(ctx *kong.DecodeContext, target reflect.Value) error {
	var text string
	if err := ctx.Scan.PopValueInto("duration", &text); err != nil {
		return err
	}

	d, err := engine.ParseDuration(text)
	if err != nil {
		return err
	}
	target.SetInt(int64(d))
	return nil
}

// boolMapper reads every boolean flag and variable. Unlike kong's mapper, it accepts "on" and "off".
type boolMapper struct{}

func (boolMapper) IsBool() bool { return true }

func (boolMapper) Decode(ctx *kong.DecodeContext, target reflect.Value) error {
	if ctx.Scan.Peek().Type != kong.FlagValueToken {
		target.SetBool(true)
		return nil
	}

	value := ctx.Scan.Pop().String()
	switch strings.ToLower(value) {
	case "true", "on", "yes", "1":
		target.SetBool(true)
	case "false", "off", "no", "0":
		target.SetBool(false)
	default:
		return fmt.Errorf("must be true, false, on or off, but got %q", value)
	}
	return nil
}

// RejectRepeated rejects a repeated flag that takes one value, because kong would silently
// keep only the last value.
func RejectRepeated(line *kong.Context) error {
	seen := map[*kong.Flag]bool{}
	for _, step := range line.Path {
		flag := step.Flag
		if flag == nil || flag.IsCumulative() || flag.IsBool() {
			continue
		}
		if seen[flag] {
			return fmt.Errorf("--%s takes one value, but was specified more than once", flag.Name)
		}
		seen[flag] = true
	}
	return nil
}
