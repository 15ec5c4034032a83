//go:build external

package console

import (
	"strings"
	"testing"
)

// holdPosts makes the page's POST requests wait until the test calls releasePosts.
func (p *page) holdPosts() {
	p.t.Helper()
	eval[bool](p, `() => {
		const original = window.fetch
		const released = new Promise(resolve => (window.releasePosts = resolve))
		window.fetch = async (url, init) => {
			if (init?.method === 'POST') await ((window.isHoldingPost = true), released)
			return original(url, init)
		}
		return true
	}`)
}

func TestCancelStopsSendingCopies(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("jobs")
	p := open(t, s.console, "/q/jobs?send=jobs")
	p.fill("textbox", "Message body", "hello")
	p.fill("spinbutton", "Copies", "1000")

	p.holdPosts()
	p.click("button", "Send 1,000")
	p.waitUntil("the first batch", `() => window.isHoldingPost`)
	p.click("button", "Cancel")
	p.answer("Discard")
	p.click("button", "Send message")
	p.has("textbox", "Message body")
	eval[bool](p, `() => (window.releasePosts(), true)`)

	p.see("Stopped after sending 10 of 1,000 messages to jobs")
	p.has("textbox", "Message body")
	s.awaitCount("jobs", 10)
}

func TestSendWithoutAResponseMayHaveHappened(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("jobs")
	p := open(t, s.console, "/q/jobs?send=jobs")
	eval[bool](p, `() => {
		const original = window.fetch
		window.fetch = (url, init) => original(url, init).then(r => (init?.method === 'POST' ? Promise.reject(new TypeError()) : r))
		return true
	}`)

	p.fill("textbox", "Message body", "hello")
	p.click("button", "Send")
	p.see("the action may have happened")

	p.chooseFile("cat.png", "\x89PNG")
	p.answer("Discard")
	p.see("SQS clients receive a pointer")
	p.click("button", "Send")
	p.see("the send may have happened")
	s.awaitCount("jobs", 2)
}

func TestDialogsKeepContentBasedDeduplication(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("jobs.fifo")
	s.admin("POST", "/topics", `{"name":"news.fifo","contentBasedDedup":true}`, &struct{}{})
	p := open(t, s.console, "/")
	submit := func(button, want string) {
		p.fill("textbox", "Message body", "hello")
		p.fill("textbox", "Message group ID.*", "g")
		p.click("button", button)
		p.see(want)
	}

	for _, want := range []string{"Sent to jobs.fifo", "jobs.fifo dropped the message as a duplicate"} {
		p.visit("/q/jobs.fifo?send=jobs.fifo")
		submit("Send", want)
	}
	s.awaitCount("jobs.fifo", 1)

	for _, want := range []string{"Published to news.fifo", "news.fifo dropped the message as a duplicate"} {
		p.visit("/t/news.fifo")
		p.click("button", "Publish message")
		submit("Publish", want)
	}
}

func TestLoadSavedMessages(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("a")
	s.create("b")
	// The file needs several requests.
	file := strings.Repeat(`{"queue":"a","body":"`+strings.Repeat("é", 500)+`"}`+"\r\n", 300) + `{"queue":"b","body":"last"}` + "\r\n"
	p := open(t, s.console, "/q/a?send=a")

	p.chooseFile("saved.jsonl", file)
	p.click("button", "Load")
	p.see("Nothing was sent. Line 301: The message was saved from the queue b")
	p.auditAs("Load")

	p.click("checkbox", "Return each message.*")
	p.click("button", "Load")
	p.see("Sent 301 messages to 2 queues")
	s.awaitCount("a", 300)
	s.awaitCount("b", 1)

	p.visit("/q/b?send=b")
	p.click("button", "Load saved messages")
	p.has("button", "Load")
	p.chooseFile("export.csv", "sequence,messageId\r\n")
	p.click("button", "Load")
	p.see("Nothing was sent. Line 1: .*not CSV")

	lines := `{"unreadable":"no key"}` + "\r\n" + `{"Body":"from AWS"}`
	p.chooseFile("utf16.txt", "\xFF\xFE"+strings.Join(strings.Split(lines, ""), "\x00")+"\x00")
	p.click("button", "Load")
	p.see("Sent 1 message to b. Left out 1 message .* on line 1")
	s.awaitCount("b", 2)
}
