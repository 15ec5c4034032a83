package protocol

import "strings"

// Room returns an upper bound on the encoded size of a receive's response, so that
// memory can be reserved first. Escaping can make a text six times as long. Room
// returns zero for small responses and for other operations.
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

// room sums the sizes of the messages, measuring each text with length.
func (o *ReceiveMessageOutput) room(length func(string) int) int {
	// Upper bounds for the tags, handles and digests around a text.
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

// jsonLength and xmlLength return the escaped length of s. Stored text contains no
// other characters that need escaping.
func jsonLength(s string) int {
	return len(s) + counts(s, "\"\\\n\r\t")
}

func xmlLength(s string) int {
	return len(s) + 5*counts(s, `"`) + 4*counts(s, "&\r") + 3*counts(s, "<>")
}

// counts returns the number of bytes in s that occur in some.
func counts(s, some string) int {
	n := 0
	for i := range len(some) {
		n += strings.Count(s, some[i:i+1])
	}
	return n
}
