package engine

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxLoggedValue bounds a setting's value in the log, in bytes. Only policies are longer.
const maxLoggedValue = 2 << 10

// LogChanges writes a line to [Options].Audit for each setting whose value differs between
// before and after. A missing setting has the value "". No value may be a secret.
func (e *Engine) LogChanges(ctx context.Context, queue QueueName, before, after map[string]string) {
	if e.options.Audit == nil {
		return
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		old, had := before[name]
		current, has := after[name]
		if old == current && had == has {
			continue
		}
		from := firstLogged(old, current)
		e.options.Audit.LogAttrs(ctx, slog.LevelInfo, "a setting was changed",
			slog.String("queue", queue.Name), slog.String("region", queue.Region), slog.String("account", queue.Account),
			slog.String("setting", name), slog.String("old", excerpt(old, from)), slog.String("new", excerpt(current, from)))
	}
}

// firstLogged returns the offset from which to log two values so that their first
// difference shows.
func firstLogged(a, b string) int {
	if max(len(a), len(b)) <= maxLoggedValue {
		return 0
	}
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	return max(0, same-maxLoggedValue/4)
}

// excerpt returns up to maxLoggedValue bytes of value from an offset, and marks each cut.
func excerpt(value string, from int) string {
	to := min(len(value), from+maxLoggedValue)
	text := strings.ToValidUTF8(value[from:to], "")
	if from > 0 {
		text = "..." + text
	}
	if to < len(value) {
		text += "..."
	}
	return text
}

// settingTexts returns a queue's settings under the names and in the units of SQS's
// attributes, and its tags as "tag:KEY".
func settingTexts(q *Queue) map[string]string {
	seconds := func(d time.Duration) string { return strconv.FormatInt(int64(d/time.Second), 10) }
	texts := map[string]string{
		"DelaySeconds":                  seconds(q.Delay),
		"MaximumMessageSize":            strconv.Itoa(q.MaxMessageBytes),
		"MessageRetentionPeriod":        seconds(q.Retention),
		"ReceiveMessageWaitTimeSeconds": seconds(q.ReceiveWait),
		"VisibilityTimeout":             seconds(q.VisibilityTimeout),
		"ContentBasedDeduplication":     strconv.FormatBool(q.ContentDedup),
		"OnHold":                        strconv.FormatBool(q.OnHold),
		"RedriveAllowPolicy":            redriveAllowText(q.RedriveAllow),
	}
	maps.Copy(texts, q.Extra)
	// It is on unless somebody has turned it off, so the stored text may be missing.
	texts[ExtraManagedKey] = strconv.FormatBool(q.Extra[ExtraKey] == "" && q.EncryptionKey() != "")
	if r := q.Redrive; r != nil {
		texts["RedrivePolicy"] = fmt.Sprintf("%s after %d receives", nameText(r.Target), r.MaxReceives)
	}
	for key, value := range q.Tags {
		texts["tag:"+key] = value
	}
	return texts
}

func redriveAllowText(r *RedriveAllow) string {
	switch {
	case r == nil || r.Who == AllowAll:
		return "allowAll"
	case r.Who == AllowNone:
		return "denyAll"
	}
	text := "byQueue"
	for _, source := range r.Sources {
		text += " " + nameText(source)
	}
	return text
}

// nameText returns the end of a queue's ARN.
func nameText(name QueueName) string { return name.Region + ":" + name.Account + ":" + name.Name }
