package server

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/base/system"
	"queues/engine/consumer"
	"queues/engine/store/storetest"
)

// addWebhook gives the server something to pause.
func (r *running) addWebhook(t *testing.T, url string) {
	t.Helper()
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "jobs")
	wantExit(t, exitOK, "jobs", "consumer", "create", "jobs", "--batch-timeout", "0", "--url", url, "--server", r.AdminAddr())
}

// unusedURL is the endpoint of a webhook that gets no messages.
const unusedURL = "http://127.0.0.1:1/"

func (r *running) wantPaused(t *testing.T, want bool) {
	t.Helper()
	got, err := consumer.IsRestored(t.Context(), r.store)
	noErrors(t, err)
	if got != want {
		t.Errorf("the server is paused: %t, want %t", got, want)
	}
}

// copyOf copies the directory of a stopped server. It reports whether the file system can tell the two apart.
func copyOf(t *testing.T, dir string) (copied string, isRecognizable bool) {
	t.Helper()
	copied = filepath.Join(t.TempDir(), "copy")
	noErrors(t, os.CopyFS(copied, os.DirFS(dir)))
	return copied, system.FileIdentity(dir) != ""
}

// storeAt is a store whose data has the given identity.
type storeAt struct {
	store
	identity string
}

func (s storeAt) Identity() string { return s.identity }

// addArchive gives the server an archive that holds a message.
func (r *running) addArchive(t *testing.T) {
	t.Helper()
	wantExit(t, exitOK, "", "create", "orders", "--archive", "kept", "--server", r.AdminAddr())
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"/000000000000/orders","MessageBody":"done"}`, 200, "MessageId")
	wantExit(t, exitOK, "done", "receive", "orders", "--delete", "--server", r.AdminAddr())
}

func (r *running) wantRestoredGap(t *testing.T, want bool) {
	t.Helper()
	stats, err := r.store.Stats(t.Context(), engine.StatsParams{})
	noErrors(t, err)

	got := slices.ContainsFunc(stats.Queues, func(q engine.QueueStats) bool {
		return slices.ContainsFunc(q.Gaps, func(gap engine.Gap) bool { return gap.Cause == engine.GapRestored })
	})
	if got != want {
		t.Errorf("an archive has the gap restored: %t, want %t", got, want)
	}
}

func TestCopyLeavesAGapInArchives(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	original := run(t, c)
	original.addArchive(t)
	noErrors(t, original.End(t))

	restarted := run(t, c)
	restarted.wantRestoredGap(t, false)
	noErrors(t, restarted.End(t))

	var isRecognizable bool
	c.Data, isRecognizable = copyOf(t, c.Data)
	for range 2 {
		copied := run(t, c)
		copied.wantRestoredGap(t, isRecognizable)
		noErrors(t, copied.End(t))
	}
}

func TestPauseFollowsTheRecordedIdentity(t *testing.T) {
	t.Parallel()
	const (
		exact         = `{"id":"a","isExact":true}`
		fileOfFormat3 = `{"isDatabase":false,"id":"a"}`

		btrfsOfFormat4 = `{"id":"inode 258","isExact":true}`
		inSubvolumeA   = "inode 258 in subvolume a"
		inSubvolumeB   = "inode 258 in subvolume b"
	)
	for name, test := range map[string]struct {
		record string
		// starts has the data's identity at each start.
		starts     []string
		wantPaused bool
	}{
		"Restart":                    {record: exact, starts: []string{"a", "a"}},
		"Changed":                    {record: exact, starts: []string{"b"}, wantPaused: true},
		"Disappeared":                {record: exact, starts: []string{""}, wantPaused: true},
		"NeverHadOne":                {record: `{}`, starts: []string{"", "", "a"}},
		"Upgrade":                    {record: fileOfFormat3, starts: []string{"a", "a"}},
		"UpgradeOfACopy":             {record: fileOfFormat3, starts: []string{"b"}, wantPaused: true},
		"UpgradeWithoutAnIdentity":   {record: fileOfFormat3, starts: []string{"", ""}},
		"UpgradeOnBtrfs":             {record: btrfsOfFormat4, starts: []string{inSubvolumeA, inSubvolumeA}},
		"UpgradeOfACopyOnBtrfs":      {record: btrfsOfFormat4, starts: []string{"inode 2580 in subvolume a"}, wantPaused: true},
		"OtherSubvolume":             {record: btrfsOfFormat4, starts: []string{inSubvolumeA, inSubvolumeB}, wantPaused: true},
		"DisappearedAfterTheUpgrade": {record: fileOfFormat3, starts: []string{"a", ""}, wantPaused: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := run(t, onFreePorts(t))
			r.addWebhook(t, unusedURL)
			record, err := r.store.Record(t.Context(), engine.StoreIdentityRecord, "served")
			noErrors(t, err)
			record.Value = []byte(test.record)
			_, err = r.store.PutRecord(t.Context(), record)
			noErrors(t, err)

			for _, identity := range test.starts {
				starting := &Server{config: r.config, log: r.log, store: storeAt{store: r.store, identity: identity}}
				noErrors(t, starting.pauseIfCopied(t.Context()))
			}

			r.wantPaused(t, test.wantPaused)
		})
	}
}

func TestCopyOfDataRenewedUnderARunningNodeIsPaused(t *testing.T) {
	t.Parallel()
	r := run(t, onFreePorts(t))
	r.addWebhook(t, unusedURL)
	noErrors(t, recordIdentity(t.Context(), r.store, "original"))
	_, err := PrepareRestored(t.Context(), r.store, "original", time.Now(), true)
	noErrors(t, err)

	starting := &Server{config: r.config, log: r.log, store: storeAt{store: r.store, identity: "copy"}}
	noErrors(t, starting.pauseIfCopied(t.Context()))

	r.wantPaused(t, true)
}

func TestCopyOfTheImagesDataIsPausedOnlyIfAnotherServerHasServedIt(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		inImage    []bool
		wantPaused bool
	}{
		"OnlyTheImage":       {inImage: []bool{true, true}},
		"ServerAndThenImage": {inImage: []bool{false, true}, wantPaused: true},
		"ImageAndThenServer": {inImage: []bool{true, false}, wantPaused: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := onFreePorts(t)
			for i, inImage := range test.inImage {
				c.Emulation.InImage = inImage
				r := run(t, c)
				if i == 0 {
					r.addWebhook(t, unusedURL)
				}
				noErrors(t, r.End(t))
			}

			var isRecognizable bool
			c.Data, isRecognizable = copyOf(t, c.Data)
			c.Emulation.InImage = true

			run(t, c).wantPaused(t, test.wantPaused && isRecognizable)
		})
	}
}

// runInThePast starts a server whose clock is two days behind, and sends a message that has expired since.
func runInThePast(t *testing.T, c Config) *running {
	t.Helper()
	c.Clock = storetest.NewManualClock(time.Now().Add(-48 * time.Hour))
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"old","Attributes":{"MessageRetentionPeriod":"3600"}}`, 200, "old")
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"/000000000000/old","MessageBody":"kept"}`, 200, "MessageId")
	return r
}

func TestRestoredNoticeDoesNotHideTheCountdownToExpiry(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	past := runInThePast(t, c)
	_, err := PrepareRestored(t.Context(), past.store, "", past.config.Clock.Now(), false)
	noErrors(t, err, past.End(t))

	r := run(t, c)

	for _, want := range []string{"queues admin resume", "deleted ten minutes after"} {
		wantExit(t, exitFailed, want, "status", "--check", "--server", r.AdminAddr())
	}
}
