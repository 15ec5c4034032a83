//go:build browser

package console

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/go-rod/rod"
	"github.com/go-rod/rod/lib/input"
	"github.com/go-rod/rod/lib/proto"
)

// A reader's actions on a page. Texts and names are regular expressions; a name
// must match whole.

var errAbsent = errors.New("not on the page")

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// text returns what the page shows, or why that is not known, as during a reload.
func (p *page) text() string {
	got, err := p.timed().Eval(`() => document.body.innerText`)
	if err != nil {
		return err.Error()
	}
	return oneLine(got.Value.Str())
}

// see waits for texts.
func (p *page) see(patterns ...string) {
	p.t.Helper()
	for _, pattern := range patterns {
		re := regexp.MustCompile(pattern)
		eventually(p.t, func() error {
			if text := p.text(); !re.MatchString(text) {
				return fmt.Errorf("want %q on the page, got: %.1500s", pattern, text)
			}
			return nil
		})
	}
}

// seeNo waits until a text is gone.
func (p *page) seeNo(pattern string) {
	p.t.Helper()
	p.until("no "+pattern, `pattern => !RegExp(pattern).test(document.body.innerText.replace(/\s+/g, ' '))`, pattern)
}

// until waits until a JavaScript function returns true.
func (p *page) until(what, function string, args ...any) {
	p.t.Helper()
	eventually(p.t, func() error {
		got, err := p.timed().Eval(function, args...)
		if err == nil && !got.Value.Bool() {
			return fmt.Errorf("want %s, got: %.1500s", what, p.text())
		}
		return err
	})
}

// named returns the first element with a role and a name in the browser's accessibility tree.
func (p *page) named(role, name string) (*rod.Element, error) {
	tab := p.timed()
	document, err := tab.Evaluate(rod.Eval(`() => document`).ByObject())
	if err != nil {
		return nil, err
	}
	tree, err := proto.AccessibilityQueryAXTree{ObjectID: document.ObjectID, Role: role}.Call(tab)
	if err != nil {
		return nil, err
	}
	var names []string
	re := regexp.MustCompile("^(" + name + ")$")
	for _, n := range tree.Nodes {
		if n.Ignored || n.Name == nil {
			continue
		}
		if names = append(names, oneLine(n.Name.Value.Str())); re.MatchString(names[len(names)-1]) {
			return tab.ElementFromNode(&proto.DOMNode{BackendNodeID: n.BackendDOMNodeID})
		}
	}
	return nil, fmt.Errorf("%w: want a %s %q, got %.40q", errAbsent, role, name, names[:min(len(names), 40)])
}

// with waits until do succeeds with an element. A live page may replace it meanwhile.
func (p *page) with(role, name string, do func(*rod.Element) error) {
	p.t.Helper()
	eventually(p.t, func() error {
		e, err := p.named(role, name)
		if err != nil {
			return err
		}
		if err := do(e); err != nil {
			return fmt.Errorf("the %s %q: %w", role, name, err)
		}
		return nil
	})
}

// ask calls a JavaScript function on an element. The function throws if its
// check fails.
func (p *page) ask(role, name, function string) {
	p.t.Helper()
	p.with(role, name, func(e *rod.Element) error {
		_, err := e.Eval(function)
		return err
	})
}

func (p *page) has(role, name string) {
	p.t.Helper()
	p.with(role, name, func(*rod.Element) error { return nil })
}

func (p *page) hasFocus(role, name string) {
	p.t.Helper()
	p.ask(role, name, `() => { if (this !== document.activeElement) throw 'the focus is on ' + document.activeElement.outerHTML.slice(0, 200) }`)
}

// click clicks with the mouse, once the element is enabled, stands still and is not covered.
func (p *page) click(role, name string) {
	p.t.Helper()
	p.clicks++
	p.with(role, name, func(e *rod.Element) error {
		at, err := e.Eval(`async () => {
			this.scrollIntoView({ block: 'center' })
			const box = this.getClientRects()[0], x = box.x + Math.min(box.width / 2, 20), y = box.y + box.height / 2
			await new Promise(requestAnimationFrame)
			if (this.disabled || this.ariaDisabled === 'true') throw 'it is disabled'
			if (!this.contains(document.elementFromPoint(x, y))) throw 'it is covered'
			return { x, y }
		}`)
		if err != nil {
			return err
		}
		check(p.t, p.tab.Mouse.MoveTo(proto.Point{X: at.Value.Get("x").Num(), Y: at.Value.Get("y").Num()}))
		return p.tab.Mouse.Click(proto.InputMouseButtonLeft, 1)
	})
}

// fill clicks into a field and replaces its text.
func (p *page) fill(role, name, text string) {
	p.t.Helper()
	p.click(role, name)
	p.control('a')
	p.write(text)
}

func (p *page) write(text string) {
	p.t.Helper()
	check(p.t, p.timed().InsertText(text))
}

func (p *page) press(keys ...input.Key) {
	p.t.Helper()
	check(p.t, p.tab.Keyboard.Type(keys...))
}

// control presses a key with Ctrl.
func (p *page) control(key input.Key) {
	p.t.Helper()
	check(p.t, p.tab.KeyActions().Press(input.ControlLeft).Type(key).Do())
}

// tabTo presses Tab until an element has the focus, which must show.
func (p *page) tabTo(role, name string) {
	p.t.Helper()
	p.with(role, name, func(e *rod.Element) error {
		for range 60 {
			if eval[bool](p, `e => e === document.activeElement && getComputedStyle(e).outlineStyle !== 'none'`, e.Object) {
				return nil
			}
			p.press(input.Tab)
		}
		return errors.New("it gets no visible focus by Tab")
	})
}

// saved waits for one download, and returns and removes it.
func (p *page) saved() string {
	p.t.Helper()
	var content []byte
	eventually(p.t, func() (err error) {
		files, _ := filepath.Glob(filepath.Join(p.downloads, "[^.]*"))
		if len(files) != 1 || strings.HasSuffix(files[0], ".crdownload") {
			return fmt.Errorf("want one saved file, got %q", files)
		}
		if content, err = os.ReadFile(files[0]); err != nil {
			return err
		}
		return os.Remove(files[0])
	})
	return string(content)
}
