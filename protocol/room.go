package protocol

import "strings"

// Room is how many bytes the answer of a receive takes, or a few more, so that
// memory can be had for it before it is encoded: escapes make a text up to six
// times as long. It is zero for messages that are small together, and for every
// other output.
func Room(c Codec, output any) int {
	received, ok := output.(*ReceiveMessageOutput)
	if !ok || received == nil {
		return 0
	}
	if received.room(func(text string) int { return len(text) }) <= maxScratch {
		return 0
	}
	if c == Query || c == XMLAsJSON {
		return received.room(xmlLength)
	}
	return received.room(jsonLength)
}

// room adds up the texts of the messages, each as long as length says.
func (o *ReceiveMessageOutput) room(length func(string) int) int {
	// Tags, handles and digests around a text take less than these.
	const eachMessage, eachAttribute = 4 << 10, 512
	n := 0
	for i := range o.Messages {
		m := &o.Messages[i]
		n += eachMessage
		if m.Body != nil {
			n += length(*m.Body)
		}
		for name, a := range m.MessageAttributes {
			n += eachAttribute + len(name) + 2*len(a.BinaryValue)
			if a.StringValue != nil {
				n += length(*a.StringValue)
			}
		}
	}
	return n
}

// jsonLength and xmlLength are how long a text is once it is escaped. Stored text
// has no other characters that need it.
func jsonLength(s string) int {
	return len(s) + counts(s, "\"\\\n\r\t")
}

func xmlLength(s string) int {
	return len(s) + 5*counts(s, `"`) + 4*counts(s, "&\r") + 3*counts(s, "<>")
}

// counts is how many bytes of s are among some.
func counts(s, some string) int {
	n := 0
	for i := range len(some) {
		n += strings.Count(s, some[i:i+1])
	}
	return n
}
