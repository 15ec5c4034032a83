package keyring_test

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"queues/engine/auth/keyring"
	"queues/engine/auth/policy"
	"queues/engine/base/envtest"
)

func TestMain(m *testing.M) {
	envtest.Isolate()
	goleak.VerifyTestMain(m)
}

var noon = time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)

// logLines is a writer that sends each log line to the channel.
type logLines chan string

func (l logLines) Write(b []byte) (int, error) {
	l <- string(b)
	return len(b), nil
}

// awaitLine waits for a line with a text, and returns it.
func (l logLines) awaitLine(t *testing.T, text string) string {
	t.Helper()
	deadline := time.After(3 * time.Minute)
	for {
		select {
		case line := <-l:
			if strings.Contains(line, text) {
				return line
			}
		case <-deadline:
			t.Fatalf("no line of the log has %q", text)
		}
	}
}

// open opens keys for as long as the test runs.
func open(t *testing.T, o keyring.Options) (*keyring.Keyring, logLines) {
	t.Helper()
	lines := make(logLines, 1000)
	o.Log = slog.New(slog.NewTextHandler(lines, nil))
	k, err := keyring.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := k.Close(); err != nil {
			t.Error(err)
		}
	})
	return k, lines
}

// issue makes a key or token for a principal.
func issue(t *testing.T, path, name string, token bool) keyring.Issued {
	t.Helper()
	issued, err := keyring.Issue(path, keyring.Request{Account: "000000000000", Name: name, Token: token, Now: noon})
	if err != nil {
		t.Fatal(err)
	}
	return issued
}

// A key resolves to its principal, or to the reason for its rejection.
func TestCredentialLookup(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "keys.yaml")
	key := issue(t, path, "root", false)
	token := issue(t, path, "worker", true)
	off := issue(t, path, "root", false)
	offToken := issue(t, path, "root", true)
	late, err := keyring.Issue(path, keyring.Request{Account: "111122223333", Name: "late", Expires: noon, Now: noon})
	err = errors.Join(err, keyring.SetDisabled(path, off.ID, true), keyring.SetDisabled(path, offToken.ID, true))
	if err != nil {
		t.Fatal(err)
	}
	k, _ := open(t, keyring.Options{File: path, Prepare: func(k *keyring.Key) any { return "for " + k.ID }})

	found, err := k.Key(key.ID, noon)
	if err != nil {
		t.Fatal(err)
	}
	if found.Secret.Reveal() != key.Secret.Reveal() {
		t.Errorf("Key(%s).Secret differs from the issued secret", key.ID)
	}
	if want := "for " + key.ID; found.Prepared != want {
		t.Errorf("Key(%s).Prepared = %v, want %v", key.ID, found.Prepared, want)
	}
	if got := found.Owner.Who.Kind; got != policy.Root {
		t.Errorf("Key(%s).Owner.Who.Kind = %v, want %v", key.ID, got, policy.Root)
	}

	owner, err := k.Token(token.Secret.Reveal(), noon)
	if err != nil {
		t.Fatal(err)
	}
	want, err := policy.ParsePrincipal("arn:aws:iam::000000000000:user/worker")
	if err != nil {
		t.Fatal(err)
	}
	if want.ID = owner.Who.ID; want.ID == "" || fmt.Sprint(owner.Who) != fmt.Sprint(want) {
		t.Errorf("the owner of the token is %+v, want %+v", owner.Who, want)
	}

	if _, err := k.Key(late.ID, noon.Add(-1)); err != nil {
		t.Errorf("Key just before its expiry = %v, want nil", err)
	}
	for id, want := range map[string]error{"": keyring.ErrUnknown, key.ID[1:]: keyring.ErrUnknown, token.ID: keyring.ErrUnknown, off.ID: keyring.ErrDisabled, late.ID: keyring.ErrExpired} {
		if _, err := k.Key(id, noon); !errors.Is(err, want) {
			t.Errorf("Key(%q) = %v, want %v", id, err, want)
		}
	}

	text := token.Secret.Reveal()
	for sent, want := range map[string]error{
		"":                       keyring.ErrUnknown,
		text[1:]:                 keyring.ErrUnknown,
		text + "A":               keyring.ErrUnknown,
		strings.ToLower(text):    keyring.ErrUnknown,
		text[:len(text)-1] + "!": keyring.ErrUnknown,
		key.Secret.Reveal():      keyring.ErrUnknown,
		offToken.Secret.Reveal(): keyring.ErrDisabled,
	} {
		if _, err := k.Token(sent, noon); !errors.Is(err, want) {
			t.Errorf("Token(%q) = %v, want %v", sent, err, want)
		}
	}
}

// Finding a request's principal does not allocate.
func TestCredentialLookupDoesNotAllocate(t *testing.T) {
	path := filepath.Join(t.TempDir(), "keys.yaml")
	key := issue(t, path, "root", false)
	token := issue(t, path, "root", true).Secret.Reveal()
	k, _ := open(t, keyring.Options{File: path})

	n := testing.AllocsPerRun(100, func() {
		_, err := k.Key(key.ID, noon)
		_, tokenErr := k.Token(token, noon)
		if err != nil || tokenErr != nil {
			t.Fatal(err, tokenErr)
		}
	})
	if n != 0 {
		t.Errorf("finding a key and a token allocates %v times, want 0", n)
	}
}

// The file is read again when it changes, in whichever way. A version with an
// error changes nothing.
func TestReload(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "keys.yaml")
	first := issue(t, path, "root", false)
	k, lines := open(t, keyring.Options{File: path})
	lines.awaitLine(t, "loaded the keys")

	second := issue(t, path, "root", false)
	lines.awaitLine(t, "keys=2")
	if _, err := k.Key(second.ID, noon); err != nil {
		t.Errorf("Key for the new key = %v, want nil", err)
	}

	old, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, append(old, "\nsecrets: yes"...), 0o600); err != nil {
		t.Fatal(err)
	}
	if line := lines.awaitLine(t, "the previous keys stay in use"); !strings.Contains(line, "level=ERROR") || !strings.Contains(line, "unknown field") {
		t.Errorf("the log says %s, want an error about an unknown field", line)
	}
	if err := k.Reload(); err == nil {
		t.Error("Reload of an invalid file succeeded, want an error")
	}
	if _, err := k.Key(first.ID, noon); err != nil {
		t.Errorf("Key after a failed reload = %v, want the previous key", err)
	}

	if err := os.WriteFile(path, old, 0o600); err != nil {
		t.Fatal(err)
	}
	lines.awaitLine(t, "loaded the keys")

	if err := keyring.Remove(path, first.ID); err != nil {
		t.Fatal(err)
	}
	lines.awaitLine(t, "keys=1")
	if _, err := k.Key(first.ID, noon); !errors.Is(err, keyring.ErrUnknown) {
		t.Errorf("Key for a removed key = %v, want ErrUnknown", err)
	}
	if err := k.Reload(); err != nil {
		t.Errorf("Reload of the repaired file = %v, want nil", err)
	}
}

// Kubernetes mounts a secret in a directory that everybody may write, behind two
// links, and changes it by swapping one of them.
func TestReloadSwappedLink(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o777|os.ModeSticky); err != nil {
		t.Fatal(err)
	}

	version := func(name string) keyring.Issued {
		if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
		issued := issue(t, filepath.Join(dir, name, "keys.yaml"), "root", false)
		if err := errors.Join(os.Symlink(name, filepath.Join(dir, "..data_tmp")), os.Rename(filepath.Join(dir, "..data_tmp"), filepath.Join(dir, "..data"))); err != nil {
			t.Fatal(err)
		}
		return issued
	}

	version("..2026_11_20")
	path := filepath.Join(dir, "keys.yaml")
	if err := os.Symlink("..data/keys.yaml", path); err != nil {
		t.Fatal(err)
	}
	k, lines := open(t, keyring.Options{File: path})

	for _, name := range []string{"..2026_11_21", "..2026_11_22"} {
		lines.awaitLine(t, "loaded the keys")
		issued := version(name)
		lines.awaitLine(t, "loaded the keys")
		if _, err := k.Key(issued.ID, noon); err != nil {
			t.Errorf("Key after the link moved to %s = %v, want nil", name, err)
		}
		if err := k.Reload(); err != nil {
			t.Errorf("Reload after the link moved to %s = %v, want nil", name, err)
		}
	}
}

// A directory that takes the place of another has other keys in it. It may come after a gap.
func TestReloadSwappedDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	if err := errors.Join(os.Mkdir(at("live"), 0o700), os.Mkdir(at("next"), 0o700)); err != nil {
		t.Fatal(err)
	}
	removed := issue(t, at("live/keys.yaml"), "root", false)
	added := issue(t, at("next/keys.yaml"), "root", false)
	k, lines := open(t, keyring.Options{File: at("live/keys.yaml")})
	lines.awaitLine(t, "loaded the keys")

	if err := os.Rename(at("live"), at("before")); err != nil {
		t.Fatal(err)
	}
	lines.awaitLine(t, "the previous keys stay in use")

	if err := os.Rename(at("next"), at("live")); err != nil {
		t.Fatal(err)
	}
	lines.awaitLine(t, "loaded the keys")
	if _, err := k.Key(removed.ID, noon); !errors.Is(err, keyring.ErrUnknown) {
		t.Errorf("Key for a key of the old directory = %v, want ErrUnknown", err)
	}

	if err := keyring.SetDisabled(at("live/keys.yaml"), added.ID, true); err != nil {
		t.Fatal(err)
	}
	lines.awaitLine(t, "loaded the keys")
	if _, err := k.Key(added.ID, noon); !errors.Is(err, keyring.ErrDisabled) {
		t.Errorf("Key for a key that was disabled in the new directory = %v, want ErrDisabled", err)
	}
}

// A file writable by others is rejected, wherever the path leads. A readable one
// is accepted, since containers mount secrets that way.
func TestFileWritableByOthersIsRejected(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		mode os.FileMode
		of   string // what gets the mode
		want string // in the error
		warn string
	}{
		"Own":              {0o600, "real/keys.yaml", "", ""},
		"ReadByGroup":      {0o640, "real/keys.yaml", "", ""},
		"ReadByAll":        {0o644, "real/keys.yaml", "", "everybody on this machine can read"},
		"WrittenByAll":     {0o602, "real/keys.yaml", "others can write", ""},
		"FolderOfFile":     {0o707, "real", "others can write the directory", ""},
		"FolderOfLink":     {0o707, "links", "others can write the directory", ""},
		"FolderAbove":      {0o707, ".", "others can write the directory", ""},
		"StickyFolder":     {0o707 | os.ModeSticky, "real", "", ""},
		"FolderInsteadOf":  {0o700, "folder", "is not a file", ""},
		"FolderOfNoMatter": {0o777, "other", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			at := func(name string) string { return filepath.Join(dir, name) }
			err := errors.Join(os.Mkdir(at("real"), 0o700), os.Mkdir(at("links"), 0o700), os.Mkdir(at("other"), 0o700),
				os.WriteFile(at("real/keys.yaml"), []byte(root), 0o600), os.Symlink("../real/keys.yaml", at("links/keys.yaml")))
			path := at("links/keys.yaml")
			if test.of == "folder" {
				err = errors.Join(err, os.Mkdir(at("folder"), 0o700))
				path = at("folder")
			}
			if err := errors.Join(err, os.Chmod(at(test.of), test.mode)); err != nil {
				t.Fatal(err)
			}

			_, warnings, err := keyring.List(path)
			if test.want == "" && err != nil || test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("List returned the error %v, want %q", err, test.want)
			}
			if got := strings.Join(warnings, "\n"); (test.warn == "") != (got == "") || !strings.Contains(got, test.warn) {
				t.Errorf("List warned %q, want %q", got, test.warn)
			}
		})
	}
}

// A key can come from the environment, or from the files that it names.
func TestEnvironment(t *testing.T) {
	t.Parallel()
	const (
		id     = "QUEUES_ACCESS_KEY_ID"
		secret = "QUEUES_SECRET_ACCESS_KEY"
	)
	file := write(t, hidden+"\n")
	for name, test := range map[string]struct {
		env  map[string]string
		want string // in the error
	}{
		"Values":       {map[string]string{id: "ci", secret: hidden}, ""},
		"File":         {map[string]string{id: "ci", secret + "_FILE": file}, ""},
		"Both":         {map[string]string{id: "ci", secret: hidden, secret + "_FILE": file}, "are both set"},
		"NoSecret":     {map[string]string{id: "ci"}, secret + " is not set"},
		"NoID":         {map[string]string{secret: hidden}, id + " is not set"},
		"NoFile":       {map[string]string{id: "ci", secret + "_FILE": file + "x"}, secret + "_FILE: "},
		"BadID":        {map[string]string{id: "c/i", secret: hidden}, "such as AKIA"},
		"BadSecret":    {map[string]string{id: "ci", secret: hidden + " x"}, "without spaces"},
		"InFileAsWell": {map[string]string{id: "AKIA1", secret: hidden}, "remove it from one"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := keyring.Options{
				File:    write(t, root+"    keys: [{id: AKIA1, secret: "+hidden+"}]"),
				Account: "000000000000",
				Getenv:  func(name string) string { return test.env[name] },
				Log:     slog.New(slog.DiscardHandler),
			}
			if !o.IsConfigured() {
				t.Error("IsConfigured = false, want true")
			}

			k, err := keyring.Open(o)
			if err != nil {
				if test.want == "" {
					t.Fatalf("Open = %v, want success", err)
				}
				if !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), hidden) {
					t.Errorf("Open = %v, want the error %q without the secret", err, test.want)
				}
				return
			}
			defer k.Close()

			key, err := k.Key("ci", noon)
			if err != nil || key.Secret.Reveal() != hidden || key.Owner.Who.ARN != "arn:aws:iam::000000000000:root" || len(key.Owner.Keys) != 2 {
				t.Errorf("Key(ci) = %+v, %v; want root's second key, with the secret of the environment", key, err)
			}
		})
	}

	if o := (keyring.Options{Getenv: func(string) string { return "" }}); o.IsConfigured() {
		t.Error("IsConfigured in an empty environment = true, want false")
	}
}
