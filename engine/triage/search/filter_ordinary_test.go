package search

import (
	"encoding/base64"
	"encoding/hex"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"

	"queues/engine"
)

// bodyMaker makes the random parts of bodies. Its seed is fixed, because the tests count rare events.
type bodyMaker struct{ *rand.Rand }

func newBodyMaker() bodyMaker { return bodyMaker{rand.New(rand.NewPCG(1, 2))} }

func (m bodyMaker) bytes(n int) []byte {
	data := make([]byte, n)
	for i := range data {
		data[i] = byte(m.Uint32())
	}
	return data
}

func (m bodyMaker) base64(n int) string    { return base64.StdEncoding.EncodeToString(m.bytes(n)) }
func (m bodyMaker) base64URL(n int) string { return base64.RawURLEncoding.EncodeToString(m.bytes(n)) }
func (m bodyMaker) hex(n int) string       { return hex.EncodeToString(m.bytes(n)) }

func (m bodyMaker) uuid() string {
	return strings.Join([]string{m.hex(4), m.hex(2), m.hex(2), m.hex(2), m.hex(6)}, "-")
}

// id returns n letters of both cases and digits.
func (m bodyMaker) id(n int) string {
	return strings.NewReplacer("-", "a", "_", "A").Replace(m.base64URL(n))[:n]
}

func joined(n int, separator string, item func() string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = item()
	}
	return strings.Join(items, separator)
}

// countUnsearched returns how many of n bodies a filter cannot search, and the last such body.
func countUnsearched(f Filter, n int, body func(bodyMaker) string) (count int, example string) {
	maker := newBodyMaker()
	matches := f.CountingMatcher(&count)
	for range n {
		before, text := count, body(maker)
		matches(&engine.Peeked{Message: engine.Message{Body: text}})
		if count > before {
			example = text
		}
	}
	return count, example
}

func TestOrdinaryTextWithoutTheValueIsSearched(t *testing.T) {
	t.Parallel()
	fixed := func(text string) func(bodyMaker) string { return func(bodyMaker) string { return text } }
	for name, body := range map[string]func(bodyMaker) string{
		"URLOfADocument": func(m bodyMaker) string { return "https://docs.example.com/document/d/" + m.id(44) + "/edit" },
		"PresignedURL": func(m bodyMaker) string {
			return "https://b.s3.example.com/a.pdf?X-Amz-Security-Token=" + url.QueryEscape(m.base64(600)) + "&X-Amz-Signature=" + m.hex(32)
		},
		"RelativeURL": func(m bodyMaker) string { return "/reset?token=" + m.id(64) },
		"ListOfURLs": func(m bodyMaker) string {
			return joined(5, "\n", func() string { return "https://example.com/" + m.id(43) })
		},
		"S3URL":              func(m bodyMaker) string { return "s3://media/" + m.id(28) + "/" + m.id(20) },
		"KeyWithAnExtension": func(m bodyMaker) string { return m.id(28) + "/" + m.id(20) + ".jpg" },
		"KeyWithWords":       func(m bodyMaker) string { return "users/" + m.id(28) + "/photos/" + m.id(20) },
		"KeyOfUUIDs":         func(m bodyMaker) string { return joined(4, "/", m.uuid) },
		"KeyOfCapitalUUIDs":  func(m bodyMaker) string { return "img/" + strings.ToUpper(joined(2, "/", m.uuid)) },
		"KeyOfAReport":       fixed("Reports/Q4_2026/EU-West/ACME-GmbH/INV-2026-000123_Final"),
		"KeyOfLogs":          fixed("AWSLogs/123456789012/CloudTrail/us-east-1/2026/01/09/123456789012_CloudTrail_us-east-1_20260109T1205Z_Ab3dEf9hIjKlMnOp.json.gz"),
		"KeyOfAPartition":    fixed("warehouse/OrderEvents/Year=2026/Month=01/Region=EU/part-00000"),
		"LongKey":            fixed(strings.Repeat("Quarterly-reports/northern_europe/", 6)),
		"WindowsPath":        fixed(`C:\Users\JDoe\Documents\ACME\Q4\EU\INV2026\ScanOfMyID`),
		"ClassName":          fixed("OrderProcessingServiceHandleOrderCreatedNotification"),
		"ARN":                func(m bodyMaker) string { return "arn:aws:ecs:us-east-1:123456789012:task/ProdCluster/" + m.hex(16) },
		"UUID":               bodyMaker.uuid,
		"UUIDsInLines":       func(m bodyMaker) string { return joined(20, "\n", m.uuid) },
		"UUIDsWithCommas":    func(m bodyMaker) string { return joined(20, ",", m.uuid) },
		"DigestsInLines":     func(m bodyMaker) string { return joined(5, "\r\n", func() string { return m.hex(32) }) },
		"PrefixedIDsInLines": func(m bodyMaker) string { return joined(20, "\n", func() string { return "cus_" + m.id(14) }) },
		"MixedIDsInLines":    func(m bodyMaker) string { return joined(20, "\n", func() string { return m.id(28) }) },
		"LongPrefixedID":     func(m bodyMaker) string { return "cs_live_" + m.id(58) },
		"NumbersInLines":     fixed(strings.Repeat("1000234567\n", 30)),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, f := range []Filter{{Where: map[string][]string{"customer": {"c7"}}}, {Where: map[string][]string{"customer": {"421"}}}, {Text: "c-77x"}} {
				if count, example := countUnsearched(f, 200, body); count > 0 {
					t.Errorf("the filter %v %q could not search %d of 200 bodies, such as %q; want none", f.Where, f.Text, count, example)
				}
			}
		})
	}
}

func TestCiphertextCountsAsUnsearched(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		body func(bodyMaker) string
		// wantPercent is below 100 if a body is so short that it can look like a path.
		wantPercent int
	}{
		"Long":        {body: func(m bodyMaker) string { return m.base64(300) }, wantPercent: 100},
		"LongURLSafe": {body: func(m bodyMaker) string { return m.base64URL(300) }, wantPercent: 100},
		"InLines":     {body: func(m bodyMaker) string { return joined(4, "\r\n", func() string { return m.base64(57) }) }, wantPercent: 100},
		"Hex":         {body: func(m bodyMaker) string { return m.hex(16) + ":" + m.hex(80) }, wantPercent: 100},
		"InXML":       {body: func(m bodyMaker) string { return `<?xml?><a xmlns="http://example.com">` + m.base64(300) + "</a>" }, wantPercent: 100},
		"InAForm":     {body: func(m bodyMaker) string { return "v=1&data=" + m.base64URL(300) }, wantPercent: 100},
		"WithASuffix": {body: func(m bodyMaker) string { return m.base64URL(300) + ".v1" }, wantPercent: 100},
		"OneBlock":    {body: func(m bodyMaker) string { return m.base64(16) }, wantPercent: 97},
		"ThreeBlocks": {body: func(m bodyMaker) string { return "vault:v1:" + m.base64(48) }, wantPercent: 97},
		"PartsAsInJWE": {body: func(m bodyMaker) string {
			return "eyJhbGciOiJkaXIifQ.." + m.base64URL(12) + "." + m.base64URL(48) + "." + m.base64URL(16)
		}, wantPercent: 97},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			count, _ := countUnsearched(Filter{Where: map[string][]string{"customer": {"c7"}}}, 1000, test.body)
			if count < 10*test.wantPercent {
				t.Errorf("%d of 1000 bodies count as not searched, want at least %d%%", count, test.wantPercent)
			}
		})
	}
}
