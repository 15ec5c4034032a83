//go:build browser

package console

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-rod/rod"
	"github.com/go-rod/rod/lib/proto"
)

// page is a tab that shows one server's console.
type page struct {
	t      *testing.T
	tab    *rod.Page
	origin string
	// downloads is the folder of saved files.
	downloads string
	// clicks counts the reader's clicks.
	clicks int
	*traffic
}

// traffic is what a tab has asked for, and what it did that it must not.
type traffic struct {
	mu               sync.Mutex
	requests, faults []string
	// mayLeave is true once the tab signs in, and so visits a provider.
	mayLeave atomic.Bool
}

func (tr *traffic) note(list *[]string, text string) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	*list = append(*list, text)
}

// take empties a list and returns what it had.
func (tr *traffic) take(list *[]string) (had []string) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	had = *list
	*list = nil
	return had
}

// open shows a page in a new profile, at the size of a laptop.
func open(t *testing.T, origin, path string) *page {
	t.Helper()
	profile, err := browser.Incognito()
	check(t, err)
	p := &page{t: t, origin: origin, downloads: t.TempDir(), traffic: &traffic{}}
	p.tab, err = profile.Page(proto.TargetCreateTarget{})
	check(t, err)
	ctx, stop := context.WithCancel(context.Background())
	t.Cleanup(func() {
		for _, fault := range slices.Compact(p.take(&p.faults)) {
			t.Error(fault)
		}
		defer profile.Close()
		defer stop()
		if t.Failed() {
			p.picture("failed")
		}
	})
	p.watch(ctx)
	check(t, proto.BrowserSetDownloadBehavior{Behavior: "allow", BrowserContextID: profile.BrowserContextID, DownloadPath: p.downloads}.Call(profile))
	p.resize(1440, 900, 1)
	p.visit(path)
	return p
}

func (p *page) watch(ctx context.Context) {
	go p.tab.Context(ctx).EachEvent(
		func(e *proto.NetworkRequestWillBeSent) {
			path, own := strings.CutPrefix(strings.TrimPrefix(e.Request.URL, "blob:"), p.origin+"/")
			switch {
			case own:
				p.note(&p.requests, e.Request.Method+" /"+path)
			case p.mayLeave.Load():
			case !strings.HasPrefix(e.Request.URL, "data:"): // the browser's own icons
				p.note(&p.faults, "a request to another host: "+e.Request.URL)
			}
		},
		func(e *proto.NetworkResponseReceived) {
			if e.Response.Status == 500 {
				p.note(&p.faults, "the server failed at "+e.Response.URL)
			}
		},
		func(e *proto.RuntimeExceptionThrown) {
			p.note(&p.faults, fmt.Sprintf("an exception: %s %+v", e.ExceptionDetails.Text, e.ExceptionDetails.Exception))
		},
		func(e *proto.LogEntryAdded) {
			// Answers such as 404 are errors of the network to the browser.
			if e.Entry.Level == "error" && e.Entry.Source != "network" {
				p.note(&p.faults, "the browser says: "+e.Entry.Text)
			}
		},
	)()
}

// run runs a subtest in the same tab.
func (p *page) run(name string, test func(*testing.T, *page)) {
	p.t.Run(name, func(t *testing.T) {
		sub := *p
		sub.t = t
		sub.clicks = 0
		defer func() {
			if t.Failed() {
				sub.picture("failed")
			}
		}()
		test(t, &sub)
	})
}

// timed returns the tab for one call, which must not hang.
func (p *page) timed() *rod.Page { return p.tab.Timeout(5 * time.Minute) }

// visit loads a page as the address bar does.
func (p *page) visit(path string) {
	p.t.Helper()
	check(p.t, p.timed().Navigate(p.origin+path))
	p.until("a heading", `() => !!document.querySelector('h1')`)
}

func (p *page) resize(width, height int, scale float64) {
	p.t.Helper()
	check(p.t, p.timed().SetViewport(&proto.EmulationSetDeviceMetricsOverride{Width: width, Height: height, DeviceScaleFactor: scale}))
}

// prefer sets the system's theme: light or dark.
func (p *page) prefer(theme string) {
	p.t.Helper()
	check(p.t, proto.EmulationSetEmulatedMedia{Features: []*proto.EmulationMediaFeature{{Name: "prefers-color-scheme", Value: theme}}}.Call(p.timed()))
}

// eval calls a JavaScript function in the page.
func eval[T any](p *page, function string, args ...any) (result T) {
	p.t.Helper()
	got, err := p.timed().Eval(function, args...)
	check(p.t, err)
	check(p.t, json.Unmarshal([]byte(got.Value.JSON("", "")), &result))
	return result
}

// picture saves what the tab shows, if pictures are wanted.
func (p *page) picture(name string) {
	if *pictures != "" {
		p.screenshot(filepath.Join(*pictures, strings.ReplaceAll(p.t.Name(), "/", "-")+"-"+name+".png"))
	}
}

func (p *page) screenshot(path string) {
	p.t.Helper()
	png, err := p.timed().Screenshot(false, nil)
	check(p.t, err)
	check(p.t, os.MkdirAll(filepath.Dir(path), 0o755))
	check(p.t, os.WriteFile(path, png, 0o644))
}

// fetch makes a request as a script of the page can, and returns its status.
func (p *page) fetch(method, path, body string) int {
	p.t.Helper()
	return eval[int](p, `async (method, path, body) =>
		(await fetch(path, { method, body: body || null, headers: { 'Content-Type': 'application/json' } })).status`, method, path, body)
}
