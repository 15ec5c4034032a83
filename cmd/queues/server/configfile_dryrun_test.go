package server

import "testing"

func TestDryRunChecksURLsAndReferences(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		file string
		exit int
		want string
	}{
		"LongDelay": {
			file: `queues: {a: {tags: {"queues:max-delay": 2h}, attributes: {DelaySeconds: 1h}}}`,
			exit: exitOK,
			want: "no problems",
		},
		"ConsumerURL": {
			file: `queues: {a: {consumer: {url: "ftp://example.com/jobs"}}}`,
			exit: exitFailed,
			want: "a: consumer: write a URL",
		},
		"ChannelURL": {
			file: `channels: {c: {url: "localhost/alarms"}}`,
			exit: exitFailed,
			want: "channel c: write a URL",
		},
		"DeniedRedrive": {
			file: "queues: {a: {redrive: {deadLetterQueue: d, maxReceiveCount: 2}}, d: {attributes: {RedriveAllowPolicy: {redrivePermission: denyAll}}}}",
			exit: exitFailed,
			want: "a: the RedriveAllowPolicy of d denies",
		},
		"UndeclaredChannel": {
			file: "alarms: {x: {notices: all, notify: [c]}}",
			exit: exitOK,
			want: "alarm x: the file lacks the channel c",
		},
		"UndeclaredTopic": {
			file: "channels: {c: {topic: t}}",
			exit: exitOK,
			want: "channel c: the file lacks the topic t",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := withConfigFile(t, test.file)
			wantExit(t, test.exit, test.want, "serve", "--dry-run", "--data", t.TempDir(), "--config", c.ConfigFile)
		})
	}
}
