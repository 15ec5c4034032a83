package keyring_test

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/engine/auth/keyring"
)

const (
	issuerURL = "https://login.example"
	workerARN = "arn:aws:iam::000000000000:role/worker"
	trusting  = `sessionSecretFile: secret
issuers:
  - {name: company, url: "https://login.example", clientId: console}
principals:
  - {name: worker, account: "000000000000", id: W, trust: [{issuer: company, audience: queues, subject: "shop.eu:*:worker"}]}
  - {name: admin, account: "000000000000", id: A, role: admin, queues: [jobs], trust: [{issuer: company, group: admins}]}
  - {name: viewer, account: "000000000000", id: V, trust: [{issuer: company, group: staff}]}
`
)

var sessionSecret = strings.Repeat("s", 32)

// federate opens a keys file beside a session secret. rewrite replaces both, and reloads them.
func federate(t *testing.T, text string) (f *keyring.Federation, rewrite func(text, secret string) error) {
	t.Helper()
	path := write(t, text)
	writeBoth := func(text, secret string) error {
		return errors.Join(os.WriteFile(path, []byte(text), 0o600), os.WriteFile(filepath.Join(filepath.Dir(path), "secret"), []byte(secret), 0o600))
	}
	err := writeBoth(text, sessionSecret)
	k, openErr := keyring.Open(keyring.Options{File: path, Log: slog.New(slog.DiscardHandler)})
	if err != nil || openErr != nil {
		t.Fatal(err, openErr)
	}
	t.Cleanup(func() { k.Close() })
	f = &keyring.Federation{Keys: k, Secret: [32]byte{1}, Prepare: func(*keyring.Key) any { return nil }}
	return f, func(text, secret string) error { return errors.Join(writeBoth(text, secret), k.Reload()) }
}

func pod(subject string) keyring.SessionRequest {
	claims := keyring.Claims{Issuer: issuerURL, Subject: subject, Audiences: []string{"queues"}}
	return keyring.SessionRequest{Claims: claims, Name: "pod", Now: noon, Duration: time.Hour}
}

func person(groups ...string) keyring.SessionRequest {
	return keyring.SessionRequest{
		Claims:   keyring.Claims{Issuer: issuerURL, Subject: "u", Groups: groups},
		Name:     "ada",
		Now:      noon,
		Duration: time.Hour,
	}
}

func TestSubjectPatterns(t *testing.T) {
	t.Parallel()
	f, _ := federate(t, trusting)
	for subject, want := range map[string]error{
		"shop.eu:a:worker":    nil,
		"shop.eu:a:b:worker":  nil,
		"shop.eu::worker":     nil,
		"shop-eu:a:worker":    keyring.ErrNotTrusted,
		"my-shop.eu:a:worker": keyring.ErrNotTrusted,
		"shop.eu:a:worker2":   keyring.ErrNotTrusted,
		"Shop.eu:a:worker":    keyring.ErrNotTrusted,
	} {
		if _, err := f.Assume(workerARN, pod(subject)); !errors.Is(err, want) {
			t.Errorf("Assume for the subject %q = %v, want %v", subject, err, want)
		}
	}
}

func TestRoleSessionDuration(t *testing.T) {
	t.Parallel()
	f, rewrite := federate(t, trusting)
	for _, test := range []struct {
		field string
		asked time.Duration
		want  time.Duration
		err   error
	}{
		{"", time.Hour, time.Hour, nil},
		{"", time.Hour + time.Second, 0, keyring.ErrTooLong},
		{"maxSessionDuration: 7200,", 2 * time.Hour, 2 * time.Hour, nil},
		{`expires: "` + noon.Add(time.Minute).Format(time.RFC3339) + `",`, time.Hour, time.Minute, nil},
		{`expires: "` + noon.Format(time.RFC3339) + `",`, time.Hour, 0, keyring.ErrNotTrusted},
	} {
		if err := rewrite(strings.Replace(trusting, "id: W,", "id: W, "+test.field, 1), sessionSecret); err != nil {
			t.Fatal(err)
		}

		request := pod("shop.eu:a:worker")
		request.Duration = test.asked
		key, err := f.Assume(workerARN, request)
		if !errors.Is(err, test.err) || err == nil && key.Owner.Expires.Sub(noon) != test.want {
			t.Errorf("Assume for %v with the field %q = %+v, %v; want a session of %v and the error %v", test.asked, test.field, key, err, test.want, test.err)
		}
	}
}

// A key ends as soon as the file no longer covers it, even if it is cached.
func TestTemporaryKeyFollowsTheFile(t *testing.T) {
	t.Parallel()
	f, rewrite := federate(t, trusting)
	key, err := f.Assume(workerARN, pod("shop.eu:a:worker"))
	if err != nil {
		t.Fatal(err)
	}

	for name, test := range map[string]struct {
		old    string
		new    string
		secret string
		want   bool
	}{
		"StillTrusted":  {"*", "a", sessionSecret, true},
		"OtherSubject":  {"*", "b", sessionSecret, false},
		"OtherAudience": {"audience: queues", "audience: sqs", sessionSecret, false},
		"OtherIssuer":   {"login.example", "other.example", sessionSecret, false},
		"OtherID":       {"id: W", "id: X", sessionSecret, false},
		"Removed":       {"- {name: worker", "# ", sessionSecret, false},
		"BackupAlone":   {"", "", sessionSecret + "2", false},
	} {
		if err := rewrite(trusting, sessionSecret); err != nil || f.Key(key.ID, key.SessionToken.Reveal()) == nil {
			t.Fatalf("%s: the key does not work before the change: %v", name, err)
		}

		if err := rewrite(strings.Replace(trusting, test.old, test.new, 1), test.secret); err != nil {
			t.Fatal(err)
		}
		if got := f.Key(key.ID, key.SessionToken.Reveal()) != nil; got != test.want {
			t.Errorf("%s: the key works: %t, want %t", name, got, test.want)
		}
	}
}

func TestForgedSessions(t *testing.T) {
	t.Parallel()
	f, _ := federate(t, trusting)
	key, _ := f.Assume(workerARN, pod("shop.eu:a:worker"))
	other, _ := f.Assume(workerARN, pod("shop.eu:b:worker"))
	session, _ := f.SignIn(person("admins"))
	token := key.SessionToken.Reveal()
	content, _, _ := strings.Cut(token, ".")
	_, otherMAC, _ := strings.Cut(other.SessionToken.Reveal(), ".")
	withoutStore := &keyring.Federation{Keys: f.Keys, Prepare: f.Prepare}

	for name, got := range map[string]*keyring.Key{
		"KeysFileAlone":  withoutStore.Key(key.ID, token),
		"NoMAC":          f.Key(key.ID, content),
		"OtherMAC":       f.Key(key.ID, content+"."+otherMAC),
		"OtherID":        f.Key(other.ID, token),
		"CookieAsKey":    f.Key(session.ID, session.SessionToken.Reveal()),
		"KeyAsCookie":    f.FindSession(token, noon),
		"CookieAfterEnd": f.FindSession(session.SessionToken.Reveal(), noon.Add(time.Hour)),
	} {
		if got != nil {
			t.Errorf("%s: the forged session is accepted, want it rejected", name)
		}
	}

	if secret := key.Secret.Reveal(); strings.Contains(token, secret) || secret == other.Secret.Reveal() {
		t.Error("the secret is in the session token, or is that of another key")
	}
}

func TestKnownTemporaryKeyAllocatesNothing(t *testing.T) {
	f, _ := federate(t, trusting)
	key, _ := f.Assume(workerARN, pod("shop.eu:a:worker"))
	if got := testing.AllocsPerRun(10, func() { f.Key(key.ID, key.SessionToken.Reveal()) }); got != 0 {
		t.Errorf("Key made %v allocations, want none", got)
	}
}

func TestFirstPrincipalWithAGroupWins(t *testing.T) {
	t.Parallel()
	f, rewrite := federate(t, trusting)
	session, err := f.SignIn(person("staff", "admins"))
	if err != nil || session.Owner.Who.Name != "admin" || !session.Owner.Roles.IsNarrowed() {
		t.Fatalf("SignIn = %+v, %v; want the principal admin with its narrowed role", session, err)
	}

	cookie := session.SessionToken.Reveal()
	if f.FindSession(cookie, noon) == nil {
		t.Error("FindSession = nil, want the new session")
	}

	if err := rewrite(strings.Replace(trusting, "admins", "leads", 1), sessionSecret); err != nil || f.FindSession(cookie, noon) != nil {
		t.Errorf("the session outlives its trust: %v", err)
	}
}

// A file without any key still has a secret that protects receipt handles.
func TestSessionSecretWrapsHandles(t *testing.T) {
	t.Parallel()
	f, _ := federate(t, trusting)
	if strong, _ := f.Keys.Secrets(); len(strong) != 1 || string(strong[0]) != sessionSecret {
		t.Errorf("Secrets returned the strong secrets %q, want only the session secret", strong)
	}
}

func TestInvalidTrust(t *testing.T) {
	t.Parallel()
	_, rewrite := federate(t, trusting)
	for name, test := range map[string]struct {
		old  string
		new  string
		want string
	}{
		"NoSecret":        {"sessionSecretFile: secret", "", `:3: issuers need a "sessionSecretFile:"`},
		"MissingSecret":   {"File: secret", "File: none", "sessionSecretFile: "},
		"PlainHTTP":       {"https:", "http:", ":3: expected an https URL"},
		"PlainKeys":       {"clientId:", `jwksUrl: "http://127.0.0.1", clientId:`, ":3: expected an https URL"},
		"NotACertificate": {"clientId:", "caFile: secret, clientId:", "has no certificate in PEM"},
		"NoURL":           {`url: "https://login.example",`, "", ":3: an issuer needs name and url"},
		"URLTwice":        {"principals:", "  - {name: b, url: \"https://login.example\"}\nprincipals:", ":4: the url https://login.example is already"},
		"NoClient":        {", clientId: console", "", ":6: nobody can sign in through company"},
		"ScopesAlone":     {"clientId: console", "scopes: [email]", ":3: this is for sign-in"},
		"UnknownIssuer":   {"issuer: company", "issuer: other", ":5: a trust needs the name of one"},
		"NoAudience":      {"audience: queues,", "", ":5: a trust needs audience and subject"},
		"GroupAndSubject": {"group: admins", "group: admins, subject: a", ":6: a trust needs audience and subject"},
		"Root":            {`name: admin, account: "000000000000", id: A, role: admin, queues: [jobs]`, `name: root, account: "000000000000"`, ":6: root cannot be a role"},
		"TooLong":         {"id: W", "id: W, maxSessionDuration: 43201", ":5: expected 3600 to 43200"},
	} {
		err := rewrite(strings.Replace(trusting, test.old, test.new, 1), sessionSecret)
		if got := withoutColumns(err); !strings.Contains(got, test.want) {
			t.Errorf("%s: Reload = %q, want an error with %q", name, got, test.want)
		}
	}

	if err := rewrite(trusting, "short"); err == nil || !strings.Contains(err.Error(), "can be guessed") {
		t.Errorf("Reload with a short secret = %v, want an error that it can be guessed", err)
	}

	_, warnings, _ := keyring.List(write(t, strings.Replace(trusting, "shop.eu:*:worker", "*", 1)))
	if len(warnings) != 1 || !strings.Contains(warnings[0], "worker trusts everybody") {
		t.Errorf("List with the subject * warns %q, want one warning that worker trusts everybody", warnings)
	}
}
