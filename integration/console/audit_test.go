//go:build browser

package console

import (
	"os"
	"strings"

	"github.com/go-rod/rod/lib/proto"
)

// audit checks what the page shows now: with axe in both themes, at 320 px and at 200 % text.
func (p *page) audit() {
	p.t.Helper()
	if !eval[bool](p, `() => !!window.axe`) {
		source, err := os.ReadFile(*axeFile)
		check(p.t, err)
		_, err = proto.RuntimeEvaluate{Expression: string(source)}.Call(p.timed())
		check(p.t, err)
	}
	inks := map[string]bool{}
	for _, theme := range []string{"dark", "light"} {
		p.prefer(theme)
		p.report(theme, violations)
		inks[eval[string](p, `() => getComputedStyle(document.body).color`)] = true
	}
	if len(inks) != 2 {
		p.t.Error("the themes do not differ")
	}

	p.resize(320, 640, 1)
	p.report("320px", clipped)
	p.resize(1280, 900, 1)
	p.setTextSize(200)
	p.report("large-text", clipped)
	p.setTextSize(100)
	p.resize(1440, 900, 1)
}

// report fails the test with the faults that a JavaScript function returns.
func (p *page) report(name, function string) {
	p.t.Helper()
	if faults := eval[[]string](p, function); len(faults) > 0 {
		p.t.Errorf("%s:\n%s", name, strings.Join(faults[:min(len(faults), 5)], "\n"))
	}
	p.picture(name)
}

// setTextSize changes the size in the browser's settings, which the page must follow.
func (p *page) setTextSize(percent int) {
	p.t.Helper()
	check(p.t, proto.PageSetFontSizes{FontSizes: &proto.PageFontSizes{Standard: new(16 * percent / 100), Fixed: new(13 * percent / 100)}}.Call(p.timed()))
	p.until("text of that size", `size => getComputedStyle(document.body).fontSize === size + 'px'`, 13*percent/100)
}

// violations are those of WCAG 2.2 AA and of axe's best practices.
const violations = `async () => {
	const runOnly = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice']
	const result = await axe.run({ runOnly, preload: false, selectors: false, resultTypes: ['violations'] })
	const faults = result.violations.map(v => v.id + ', ' + v.nodes.length + ' times: ' + v.nodes[0].html + '\n' + v.nodes[0].failureSummary)
	if (document.querySelectorAll('h1').length !== 1) faults.push('there is not exactly one h1')
	return faults
}`

// clipped finds sideways scrolling, and controls that are off the screen or
// squeezed to nothing. A part that scrolls by itself, as a diagram may, is
// ignored.
const clipped = `async () => {
	await new Promise(requestAnimationFrame)
	const root = document.querySelector('dialog[open]') ?? document.documentElement
	const faults = root.scrollWidth > root.clientWidth ? [root.tagName + ' is ' + root.scrollWidth + ' px wide in ' + root.clientWidth] : []
	const scrolls = e => e !== root && (getComputedStyle(e).overflowX === 'auto' || scrolls(e.parentElement))
	for (const e of root.querySelectorAll('a, button, input, select, textarea, h1, h2')) {
		if (!e.checkVisibility() || scrolls(e.parentElement)) continue
		const { left, right, width } = e.getBoundingClientRect()
		if (left < -1 || right > innerWidth + 1 || width < 5) faults.push('from ' + left + ' to ' + right + ' px: ' + e.outerHTML.slice(0, 160))
	}
	return faults
}`
