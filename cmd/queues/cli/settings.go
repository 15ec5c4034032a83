package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"strings"

	"queues/cmd/queues/server"
	"queues/compat"
	"queues/engine"
	"queues/gateway/admin/apitypes"
)

const fifoSuffix = ".fifo"

// settingFlags are the flags that "queues create" and "queues update" share.
type settingFlags struct {
	// Values is the result of [newValueFlags].
	Values          any               `embed:"" group:"Settings"`
	Tag             map[string]string `group:"Settings" mapsep:"none" placeholder:"KEY=VALUE" help:"Tag to set. Can be repeated."`
	DeadLetterQueue string            `group:"Dead letters" aliases:"dlq" queue:"" xor:"target" placeholder:"QUEUE" help:"Queue for messages that exceed the maximum receive count. It is created if it does not exist."`
	MaxReceiveCount *int              `group:"Dead letters" aliases:"max-receives" xor:"count" placeholder:"N" help:"Number of times a message can be received before it moves to the dead-letter queue (default: 5)."`
	Archive         string            `group:"Archive" queue:"" xor:"archive" placeholder:"QUEUE" help:"Queue that keeps the messages that consumers delete, so that \"queues redrive\" can replay them. It is created if it does not exist."`
}

// newValueFlags returns a pointer to a generated struct that declares a command-line flag for each queue
// setting in [compat.Values], with the same JSON names. The struct is built from [compat.Settings], so a
// new setting gets its flag automatically.
func newValueFlags() any {
	var fields []reflect.StructField
	for _, setting := range compat.Settings {
		if setting.JSONName == "" {
			continue
		}

		name := strings.TrimSuffix(setting.JSONName, "Seconds")
		field := reflect.StructField{Name: strings.ToUpper(name[:1]) + name[1:]}
		switch {
		case setting.Unit == compat.Seconds:
			field.Type = reflect.TypeFor[*Seconds]()
			field.Tag = `placeholder:"DURATION"`
		case setting.Unit == compat.Boolean:
			field.Type = reflect.TypeFor[*bool]()
			field.Tag = `negatable:""`
		case strings.HasSuffix(name, "Bytes"):
			field.Type = reflect.TypeFor[*server.Size]()
			field.Tag = `placeholder:"SIZE"`
		default:
			field.Type = reflect.TypeFor[*int]()
			field.Tag = `placeholder:"N"`
		}

		field.Tag += reflect.StructTag(fmt.Sprintf(" json:%q help:%q", setting.JSONName, setting.Help))
		fields = append(fields, field)
	}
	return reflect.New(reflect.StructOf(fields)).Interface()
}

// settings converts the flags to queue settings.
func (f *settingFlags) settings(queue string) (settings apitypes.Settings, err error) {
	text, err := json.Marshal(f.Values)
	if err != nil {
		return settings, err
	}
	if err := json.Unmarshal(text, &settings.Values); err != nil {
		return settings, err
	}

	if f.DeadLetterQueue == "" && f.MaxReceiveCount == nil {
		return settings, nil
	}

	redrive := apitypes.Redrive{MaxReceiveCount: f.MaxReceiveCount}
	switch target := f.DeadLetterQueue; {
	case target == "":
	case strings.HasSuffix(queue, fifoSuffix):
		redrive.DeadLetterQueue = new(asFIFO(target))
	case strings.HasSuffix(target, fifoSuffix):
		return settings, usage("--dead-letter-queue must have the same type as its source queue: both FIFO or both standard")
	default:
		redrive.DeadLetterQueue = &target
	}

	settings.Redrive.Given = true
	settings.Redrive.Value = &redrive
	return settings, nil
}

// tags returns the tags of --tag and --archive.
func (f *settingFlags) tags(queue string) map[string]string {
	tags := maps.Collect(maps.All(f.Tag))
	if f.Archive == "" {
		return tags
	}

	tags[engine.TagArchive] = f.Archive
	if strings.HasSuffix(queue, fifoSuffix) {
		tags[engine.TagArchive] = asFIFO(f.Archive)
	}
	return tags
}

// asFIFO adds the .fifo suffix to name unless it is present.
func asFIFO(name string) string { return strings.TrimSuffix(name, fifoSuffix) + fifoSuffix }
