package payload

import (
	"fmt"
	"strings"
	"testing"
)

// benchmarkBodies have about 1 KiB when they are decoded, and the same order as their payload.
var benchmarkBodies = []struct {
	name string
	body string
}{
	{name: "Plain", body: orderWithItems(14)},
	{name: "Gzip", body: b64(gz(orderWithItems(14)))},
	{name: "Envelope", body: signedNotification(orderWithItems(2))},
}

func orderWithItems(count int) string {
	items := strings.Repeat(`,{"sku":"SKU-48213","qty":1,"price":19.99,"name":"Blue mug"}`, count)
	return `{"id":"5a94e38ca94bcebaea061b19","status":"failed","items":[` + items[1:] +
		`],"customer":{"id":"c7","country":"DE"},"provider":"old","retries":3}`
}

func signedNotification(message string) string {
	const topic = "arn:aws:sns:us-east-1:000000000000:orders"
	return `{"Type":"Notification","MessageId":"db64d2fc-f84d-1873-7fed-6d28a8b7bbee","TopicArn":"` + topic +
		`","Message":` + quote(message) + `,"Timestamp":"2026-01-01T00:00:00.000Z","SignatureVersion":"1","Signature":"` +
		b64(strings.Repeat("\x9d", 256)) + `","SigningCertURL":"https://sns.example.com/certificate.pem",` +
		`"UnsubscribeURL":"https://sns.example.com/?Action=Unsubscribe&SubscriptionArn=` + topic + `:6d28a8b7bbee"}`
}

func BenchmarkSet(b *testing.B) {
	assignments := []Assignment{
		{Path: "provider", Value: `"new"`},
		{Path: "retries", Value: "0"},
		{Path: "customer.country", Value: `"FR"`},
	}

	for _, c := range benchmarkBodies {
		for _, edits := range []int{1, len(assignments)} {
			b.Run(fmt.Sprintf("%s/edits=%d", c.name, edits), func(b *testing.B) {
				for b.Loop() {
					if change, err := Set(c.body, assignments[:edits]...); err != nil || change.Ineffective != nil {
						b.Fatalf("Set = %+v, %v; want every assignment to change the body", change, err)
					}
				}
			})
		}
	}
}

func BenchmarkHasFields(b *testing.B) {
	accepted := map[string][]string{"customer.country": {"FR"}}
	for _, c := range benchmarkBodies {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				if found, incomplete := new(Budget).HasFields(c.body, accepted); found || incomplete {
					b.Fatalf("HasFields = %t, %t; want false, false", found, incomplete)
				}
			}
		})
	}
}
