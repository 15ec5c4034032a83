//go:build external

package console

import (
	"testing"
	"time"

	"github.com/go-rod/rod/lib/input"
	"github.com/go-rod/rod/lib/proto"

	"queues/cmd/queues/dev/demo"
)

func TestHistoryShowsAndZooms(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("jobs")
	s.send("jobs", "first", "second", "third")
	s.admin("POST", "/queues/jobs/purge", `{"confirm": "jobs", "accept": ["messages"]}`, &struct{}{})

	p := open(t, s.console, "/q/jobs")
	p.click("link", "Monitoring")
	p.see("Period: 1 min", "Messages sent per min 3 in this range", "Messages available maximum 3 at the peak", `Bytes sent per min \d+ bytes`)
	p.see("Zero throughout this range: messages received", "The queue was purged")
	p.evalOnElement("slider", "Messages sent", `() => { if (this.ariaValueMax > 15) throw 'the default range of a new queue is mostly empty' }`)
	p.click("link", "15 months")
	p.see("Period: 12 h", "3 in this range")

	// The keyboard and the mouse move one cursor in all charts.
	p.tabTo("slider", "Messages available")
	p.see(`Messages sent per 12 h \d on `)
	p.press(input.Home)
	p.see("Messages sent per 12 h No data on ")
	p.press(input.End)
	p.seeNo("No data on")
	box := p.withTimeout().MustElement(".u-over").MustShape().Box()
	p.tab.Mouse.MustMoveTo(box.X+box.Width*0.97, box.Y+10)
	p.see("Messages sent per 12 h No data on ")

	p.tab.Mouse.MustDown(proto.InputMouseButtonLeft)
	p.tab.Mouse.MustMoveTo(box.X+box.Width-1, box.Y+10).MustUp(proto.InputMouseButtonLeft)
	p.see("Period: 1 h")
	p.tab.Mouse.MustMoveTo(0, 0)
	p.see("3 in this range")
	p.press(input.End, input.Enter)
	p.see(`Period: \d+ min`)
}

func TestDragWithinOneFrameZoomsChart(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("jobs")
	p := open(t, s.console, "/q/jobs?as=history&from=457d")
	box := p.withTimeout().MustElement(".u-over").MustShape().Box()
	p.tab.Mouse.MustMoveTo(box.X+10, box.Y+10)
	p.see("Period: 12 h", "No data on ")

	// Each await lets the page render, but not paint.
	eval[any](p, `async () => {
		const chart = document.querySelector('.u-over'), { x, y, width } = chart.getBoundingClientRect()
		for (const [type, at] of [['mousemove', 0.97], ['mousedown', 0.97], ['mousemove', 0.995], ['mouseup', 0.995]]) {
			await chart.dispatchEvent(new MouseEvent(type, { bubbles: true, clientX: x + width * at, clientY: y + 10, movementX: 1 }))
		}
	}`)
	p.see("Period: 1 h")
}

func TestHistoryChartsProcessingTime(t *testing.T) {
	c, s := startInProcess(t)
	c.create("jobs")
	c.send("jobs", "first")
	job := c.receive("jobs", 1, 3600)[0]
	s.Clock.Advance(20 * time.Minute)
	c.call("DeleteMessage", "jobs", demo.Args{"ReceiptHandle": job.ReceiptHandle})

	p := open(t, c.console, "/q/jobs?as=history")
	p.see(`Processing time mean, from receive to delete 20 min at the peak`)
}
