package search

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/hex"
	"strings"
	"testing"

	"queues/engine"
)

// inBzip2 is {"customer":"c7"} in a compression that the server does not decode.
const inBzip2 = "QlpoOTFBWSZTWQL8UssAAAeZgBAAAJAKAp4KIAAimBoaCAaAAxeI+KyyRtcLuSKcKEgBfillgA=="

// inProtobuf returns a message with the fields 1 (the customer), 2 (a time), 3 (a double) and 8 (a text). The tag of
// field 8 is the letter B.
func inProtobuf(customer string) string {
	return inBase64("\x10\x80\xd2\x9c\xbc\x06\x19\x9a\x99\x99\x99\x99\x99\x28\x40\x0a" + string(rune(len(customer))) + customer + "\x42\x10express delivery")
}

// ciphertext is 32 random bytes.
const ciphertext = "t3Zq8Kp1Vn0xLw9RbYc4Ue7HsA2mJd6GfTi5OkXyNgE="

func inBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// inCutGzip compresses a text, and removes the end of the stream.
func inCutGzip(text string) string {
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	w.Write([]byte(text))
	w.Close()
	return inBase64(compressed.String()[:compressed.Len()-6])
}

func TestMalformedBodyWithTheValueCountsAsUnsearched(t *testing.T) {
	t.Parallel()
	const (
		valid   = `{"customer":"c7","total":12}`
		withNaN = `{"customer": "c7", "total": NaN}`
		id      = "abababab-abab-abab-abab-abababababab"
	)
	for _, test := range []struct {
		name        string
		body        string
		where       string
		wantSkipped int
	}{
		{name: "NaN", body: withNaN, where: "customer=c7", wantSkipped: 1},
		{name: "Truncated", body: `{"customer":"c7","tot`, where: "customer=c7", wantSkipped: 1},
		{name: "ByteOrderMark", body: "\ufeff" + valid, where: "customer=c7", wantSkipped: 1},
		{name: "JSONLines", body: valid + "\n" + valid, where: "customer=c7", wantSkipped: 1},
		{name: "PythonRepr", body: `{'customer': 'c7'}`, where: "customer=c7", wantSkipped: 1},
		{name: "XML", body: `<customer>c7</customer>`, where: "customer=c7", wantSkipped: 1},
		{name: "CSV", body: "c7,12.50,EUR", where: "customer=c7", wantSkipped: 1},
		{name: "CSVInBase64", body: inBase64("c7,12.50,"), where: "customer=c7", wantSkipped: 1},
		{name: "CSVInEnvelope", body: inEnvelope("c7,12.50,EUR"), where: "customer=c7", wantSkipped: 1},
		{name: "CSVInAField", body: `{"order":"c7,12.50,EUR"}`, where: "order.customer=c7", wantSkipped: 1},
		{name: "OnlyTheValue", body: "c7", where: "customer=c7", wantSkipped: 1},
		{name: "JSONString", body: `"c7"`, where: "customer=c7", wantSkipped: 1},
		{name: "Sentence", body: "hello c7", where: "customer=c7", wantSkipped: 1},
		{name: "URL", body: "https://example.com/customers/c7/orders", where: "customer=c7", wantSkipped: 1},
		{name: "Base64InURL", body: "https://example.com/?state=" + inBase64(valid), where: "customer=c7", wantSkipped: 1},
		{name: "EscapedValue", body: `{"name":"M\u00fcller","total":NaN}`, where: "name=Müller", wantSkipped: 1},
		{name: "ArrayElement", body: `["c7", Infinity]`, where: "0=c7", wantSkipped: 1},
		{name: "InBase64", body: inBase64(withNaN), where: "customer=c7", wantSkipped: 1},
		{name: "TruncatedBase64", body: inBase64(valid)[:29], where: "customer=c7", wantSkipped: 1},
		{name: "TruncatedGzip", body: inCutGzip(valid), where: "customer=c7", wantSkipped: 1},
		{name: "MessagePack", body: inBase64("\x81\xa8customer\xa2c7"), where: "customer=c7", wantSkipped: 1},
		{name: "PercentEncoded", body: "payload=%7B%22customer%22%3A%22c7%22%7D", where: "customer=c7", wantSkipped: 1},
		{name: "FormWithASpace", body: "name=Ren%C3%A9+Doe&total=12", where: "name=René Doe", wantSkipped: 1},
		{name: "XMLEntities", body: "<name>O&apos;Neil &amp; S&#248;n</name>", where: "name=O'Neil & Søn", wantSkipped: 1},
		{name: "Protobuf", body: inProtobuf("c7"), where: "customer=c7", wantSkipped: 1},
		{name: "TruncatedProtobuf", body: inBase64("\x0a\x02c7\x10\x01\x18"), where: "customer=c7", wantSkipped: 1},
		{name: "ShortProtobuf", body: inBase64("\x0a\x02c7\x10\x01"), where: "customer=c7", wantSkipped: 1},
		{name: "ProtobufThatIsText", body: inBase64("\x0a\x24" + id), where: "customer=" + id, wantSkipped: 1},
		{name: "ProtobufWithBinaryUUID", body: inBase64("\x0a\x10" + strings.Repeat("\xab", 16) + "\x10\x01"), where: "customer=" + id, wantSkipped: 1},
		{
			name:        "ProtobufWithDotNetGuid",
			body:        inBase64("\x0a\x10\x33\x22\x11\x00\x55\x44\x77\x66\x88\x99\xaa\xbb\xcc\xdd\xee\xff\x10\x01"),
			where:       "customer=00112233-4455-6677-8899-aabbccddeeff",
			wantSkipped: 1,
		},
		{name: "BytesInMessagePack", body: inBase64("\x81\xa4blob\xc4\x28" + strings.Repeat("\x9f\x86\xd0\xff", 10)), where: "customer=c7", wantSkipped: 1},
		{name: "BytesInPickle", body: inBase64("\x80\x04C\x28" + strings.Repeat("\x9f\x86\xd0\xff", 10) + "\x94."), where: "customer=c7", wantSkipped: 1},
		{name: "ProtobufAndANumber", body: inProtobuf("c8"), where: "customer=4711", wantSkipped: 1},
		{name: "CiphertextInProtobuf", body: inBase64("\x0a\x28" + strings.Repeat("\x9f\x86\xd0\xff", 10)), where: "customer=c7", wantSkipped: 1},
		{name: "Hex", body: hex.EncodeToString([]byte(valid)), where: "customer=c7", wantSkipped: 1},
		{name: "CiphertextInHex", body: strings.Repeat("9f86d081", 20), where: "customer=c7", wantSkipped: 1},
		{name: "Ciphertext", body: ciphertext, where: "customer=c7", wantSkipped: 1},
		{name: "CiphertextBehindAPrefix", body: "vault:v1:" + ciphertext, where: "customer=c7", wantSkipped: 1},
		{name: "CiphertextInParts", body: ciphertext + ":" + ciphertext + ":" + ciphertext, where: "customer=c7", wantSkipped: 1},
		{name: "UTF16", body: inBase64(strings.Join(strings.Split(valid, ""), "\x00") + "\x00"), where: "customer=c7", wantSkipped: 1},
		{name: "DamagedGzipWithoutTheValue", body: inCutGzip(valid), where: "customer=c8", wantSkipped: 1},
		{name: "Bzip2", body: inBzip2, where: "customer=c7", wantSkipped: 1},
		{name: "Bzip2InEnvelope", body: inEnvelope(inBzip2), where: "customer=c7", wantSkipped: 1},
		{name: "InEnvelope", body: inEnvelope(withNaN), where: "customer=c7", wantSkipped: 1},
		{name: "InEnvelopeByFullPath", body: inEnvelope(withNaN), where: "Message.customer=c7", wantSkipped: 1},
		{name: "TruncatedEnvelope", body: inEnvelope(valid)[:150], where: "customer=c7", wantSkipped: 1},
		{name: "EncodedInTruncatedEnvelope", body: inEnvelope(inBase64(valid))[:170], where: "customer=c7", wantSkipped: 1},
		{name: "AttributeOfTruncatedEnvelope", body: strings.TrimSuffix(inEnvelope(valid), "}"), where: "attribute:tenant=acme", wantSkipped: 1},
		{name: "CeleryBody", body: `{"body":"` + inBase64(`[[], `+withNaN+`]`) + `"}`, where: "body.1.customer=c7", wantSkipped: 1},
		{name: "EncodedInOtherField", body: `{"order":"` + inBase64(withNaN) + `"}`, where: "order.customer=c7", wantSkipped: 1},
		{name: "OneConditionInEnvelope", body: inEnvelope(withNaN), where: "Subject=placed customer=c7", wantSkipped: 1},
		{
			name:        "PathOf13Keys",
			body:        strings.Repeat(`{"a":`, 12) + valid + strings.Repeat("}", 12),
			where:       strings.Repeat("a.", 12) + "customer=c7",
			wantSkipped: 1,
		},

		{name: "OtherCustomer", body: withNaN, where: "customer=c8"},
		{name: "LongerValue", body: `{"customer": "c70", "total": NaN}`, where: "customer=c7"},
		{name: "OtherCustomerInProtobuf", body: inProtobuf("c8"), where: "customer=c7"},
		{name: "OtherCustomerInNestedProtobuf", body: inBase64("\x0a\x29\x0a\x24" + id + "\x10\x96\x01"), where: "customer=c7"},
		{name: "OtherCustomerInEnvelopedProtobuf", body: inEnvelope(inProtobuf("c8")), where: "customer=" + id},
		{name: "OtherCustomerInTruncatedBase64", body: inBase64(valid + valid)[:45], where: "customer=c8"},
		{name: "Path", body: "s3://reports/Finance/2026/quarterly-summary/Europe_final", where: "customer=c7"},
		{name: "UUID", body: "0db1ef73-cd2a-4d9a-a106-ce8806b857f3", where: "customer=c7"},
		{name: "TextWithAToken", body: "Your password was reset. If that was not you, please follow /undo?token=" + ciphertext, where: "customer=c7"},
		{name: "Digest", body: strings.Repeat("9f86d081", 8), where: "customer=c7"},
		{name: "NullOnThePath", body: `{"order":null}`, where: "order.coupon=null"},
		{name: "OtherCustomerInCSV", body: "c70,12.50,EUR", where: "customer=c7"},
		{name: "NumberThatIsHexByChance", body: "2037", where: "customer=7"},
		{name: "OtherConditionFails", body: inEnvelope(withNaN), where: "Subject=returned customer=c7"},
		{name: "MalformedFieldOffThePath", body: `{"customer":"c8","note":"{customer c7"}`, where: "customer=c7"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			f := Filter{Where: map[string][]string{}}
			for condition := range strings.FieldsSeq(test.where) {
				path, value, _ := strings.Cut(condition, "=")
				f.AddCondition(path, value)
			}

			skipped := 0
			matches := f.CountingMatcher(&skipped)(&engine.Peeked{Message: engine.Message{Body: test.body}})
			if matches || skipped != test.wantSkipped {
				t.Errorf("the matcher of %s on %s = %t, and skipped %d; want false and %d", test.where, test.body, matches, skipped, test.wantSkipped)
			}
		})
	}
}

func TestTextSearchReadsBase64OrCountsItAsUnsearched(t *testing.T) {
	t.Parallel()
	const order = `{"customer":"c-77","total":12,"currency":"EUR"}`
	for name, test := range map[string]struct {
		body        string
		wantMatch   bool
		wantSkipped int
	}{
		"TruncatedBase64":         {body: inBase64(order)[:45], wantMatch: true},
		"TruncatedGzip":           {body: inCutGzip(order), wantMatch: true},
		"InEnvelope":              {body: inEnvelope(inCutGzip(order)), wantMatch: true},
		"InTruncatedEnvelope":     {body: inEnvelope(inBase64(order))[:170], wantMatch: true},
		"BehindAPrefix":           {body: "v1:" + inBase64(order), wantMatch: true},
		"Hex":                     {body: hex.EncodeToString([]byte(order)), wantMatch: true},
		"Protobuf":                {body: inProtobuf("c-77"), wantMatch: true},
		"Bzip2":                   {body: inBzip2, wantSkipped: 1},
		"CiphertextBehindAPrefix": {body: "vault:v1:" + ciphertext, wantSkipped: 1},
		"OtherCustomer":           {body: inBase64(strings.ReplaceAll(order, "c-77", "c-88"))},
		"OtherCustomerInProtobuf": {body: inProtobuf("c-88")},
		"IDThatIsHexByChance":     {body: "432d3737"},
		"Signature":               {body: `{"Signature":"` + inBzip2 + `"}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			skipped := 0
			matches := Filter{Text: "c-77"}.CountingMatcher(&skipped)(&engine.Peeked{Message: engine.Message{Body: test.body}})
			if matches != test.wantMatch || skipped != test.wantSkipped {
				t.Errorf("the matcher on %s = %t, and skipped %d; want %t and %d", test.body, matches, skipped, test.wantMatch, test.wantSkipped)
			}
		})
	}
}
