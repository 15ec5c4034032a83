//go:build browser

package console

import (
	"testing"

	"github.com/go-rod/rod/lib/input"
	"github.com/go-rod/rod/lib/proto"
)

func TestHistoryShowsAndZooms(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("jobs")
	s.send("jobs", "first", "second", "third")
	s.admin("POST", "/queues/jobs/purge", `{"confirm": "jobs"}`, &struct{}{})

	p := open(t, s.console, "/q/jobs")
	p.click("link", "History")
	p.see("in steps of 2 min", "Sent 3 since", "Visible 3 at its peak", `Bytes sent \d+ bytes`)
	p.see("None in this range: delayed", "Shaded: no server ran", "The queue was purged")
	p.click("link", "15 months")
	p.see("in steps of 12 h", "Sent 3 since")

	box := p.timed().MustElement(".pointer").MustShape().Box()
	p.tab.Mouse.MustMoveTo(box.X+box.Width*0.99, box.Y+10).MustDown(proto.InputMouseButtonLeft)
	p.tab.Mouse.MustMoveTo(box.X+box.Width-0.1, box.Y+10).MustUp(proto.InputMouseButtonLeft)
	p.see("in steps of 1 h", "Sent 3 since")

	p.timed().MustElement(".pointer").MustFocus()
	p.press(input.Enter)
	p.see("in steps of (1|2) min")
}
