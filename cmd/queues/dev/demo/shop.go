package demo

import (
	"fmt"
	"strconv"
	"strings"
)

// maxReceives is the maxReceiveCount of every redrive policy.
const maxReceives = 5

// flows returns the shop's queues with their producers and consumers.
func flows() []*flow {
	return []*flow{
		payments(), orders(),
		{
			queue:       "image-resize",
			sender:      "upload-api",
			receiver:    "resize-worker",
			deadLetters: "image-resize-dlq",
			rate:        54,
			body:        numbered(`{"key":"uploads/#.jpg","sizes":[320,1280]}`),
			capacity:    outage(-12, 1e9, 0),
		},
		{
			queue:       "search-index",
			sender:      "catalog",
			receiver:    "search-worker",
			deadLetters: "search-index-dlq",
			rate:        62,
			body:        numbered(`{"op":"upsert","product":#}`),
			capacity:    outage(-20, -10, 96),
		},
		{
			queue:       "newsletter",
			sender:      "campaigns",
			deadLetters: "emails-dlq",
			body:        numbered(`{"campaign":"winter","destination":"reader#@example.com"}`),
		},
		{queue: "audit-log", sender: "gateway", receiver: "audit-writer", rate: 72, body: numbered(`user # signed in`)},
		{
			queue:       "webhooks-out",
			sender:      "webhooks",
			receiver:    "webhooks-worker",
			deadLetters: "webhooks-out-dlq",
			rate:        36,
			body:        numbered(`{"url":"https://example.com/hooks/#","payload":"{\"event\":\"order.paid\"}"}`),
		},
		{
			queue:       "emails",
			sender:      "checkout-api",
			receiver:    "emails-worker",
			deadLetters: "emails-dlq",
			rate:        18,
			body:        numbered(`{"template":"receipt","destination":"customer#@example.com"}`),
		},
		{queue: "price-feed", sender: "pricing", receiver: "catalog", rate: 28, body: numbered(`{"sku":#,"price":19.90}`)},
		{
			queue:       "inventory.fifo",
			sender:      "warehouse",
			receiver:    "inventory-worker",
			deadLetters: "orders-dlq.fifo",
			rate:        13,
			body:        numbered(`{"sku":#,"change":-1}`),
		},
		{
			queue:       "fraud-check",
			sender:      "checkout-api",
			receiver:    "fraud-worker",
			deadLetters: "payments-dlq",
			rate:        22,
			body:        numbered(`{"order":"A-#"}`),
		},
		{queue: "cart-expiry", sender: "shop-web", receiver: "cart-worker", rate: 17, delay: 900, body: numbered(`{"cart":#}`)},
		{
			queue:       "shipping-labels",
			sender:      "warehouse",
			receiver:    "labels-worker",
			deadLetters: "orders-dlq",
			rate:        14,
			body:        numbered(`<label><order>A-#</order><carrier>dhl</carrier></label>`),
		},
		{
			queue:       "sms",
			sender:      "notifier",
			receiver:    "sms-worker",
			deadLetters: "emails-dlq",
			rate:        8,
			body:        numbered(`Your order A-# is on its way.`),
		},
		{
			queue:       "invoices",
			sender:      "billing",
			receiver:    "invoices-worker",
			deadLetters: "payments-dlq",
			rate:        5,
			body:        numbered(`{"invoice":#}`),
		},
		{queue: "crm-sync", sender: "shop-web", receiver: "crm-worker", rate: 4, body: numbered(`{"customer":#}`)},
		{
			queue:       "payouts",
			sender:      "billing",
			receiver:    "payouts-worker",
			deadLetters: "payments-dlq",
			rate:        3,
			body:        func(i int, _ float64) string { return Payment(i+9000, "adyen") },
		},
		{queue: "exports", sender: "back-office", receiver: "exports-worker", rate: 2, body: numbered(`{"report":#,"format":"csv"}`)},
		{queue: "returns", deadLetters: "returns-dlq"},
		{queue: "jordan-test", sender: "jordan", body: numbered(`hello #`)},
	}
}

// numbered returns a generator of message bodies that replaces "#" in pattern with a serial number.
func numbered(pattern string) func(int, float64) string {
	return func(i int, _ float64) string { return strings.ReplaceAll(pattern, "#", strconv.Itoa(40000+i)) }
}

// outage returns the capacity function of a consumer that is down between the minutes from and to, and
// then processes after messages per minute.
func outage(from, to, after float64) func(float64) float64 {
	return func(minute float64) float64 {
		switch {
		case minute <= from:
			return 1000
		case minute <= to:
			return 0
		}
		return after
	}
}

// Payment returns the body of the i-th payment.
func Payment(i int, provider string) string {
	kind := "charge.capture"
	currency := []string{"EUR", "EUR", "SEK"}[i%3]
	if i%5 == 3 {
		kind = "refund.create"
	}
	amount := []int{4200, 31500, 12950, 8800, 799, 1899, 2450}[i%7]
	return fmt.Sprintf(`{"type":%q,"provider":%q,"amount":%d,"currency":%q,"order":"A-%d","customer":%d}`,
		kind, provider, amount, currency, 58213+i*7, 8100+i*37%900)
}

// Hint tells the user how to repair the failed payments, which the messages themselves do not reveal.
const Hint = "The shop's payment provider stripe-eu is now called stripe-eu-2. To repair the messages in payments-dlq, change their provider as you redrive them."

// payments returns a flow whose sender used a provider's old name for 405 messages, which the consumer
// rejects. The sender has recovered before the history ends, so repairing the dead letters ends the incident.
func payments() *flow {
	outdated := 0
	return &flow{
		queue:       "payments",
		sender:      "checkout-api",
		receiver:    "payments-worker",
		deadLetters: "payments-dlq",
		rate:        27,
		body: func(i int, minute float64) string {
			switch {
			case minute <= -32 || i%4 == 0:
				return Payment(i, "adyen")
			case outdated < 405:
				outdated++
				return Payment(i, "stripe-eu")
			}
			return Payment(i, "stripe-eu-2")
		},
		fails: func(m Message) (bool, int) {
			isKnown := strings.Contains(m.Body, `"adyen"`) || strings.Contains(m.Body, `"stripe-eu-2"`)
			return !isKnown, 0
		},
	}
}

// orders returns a FIFO flow with one poison message. The consumer delays the last attempt for hours, so
// the message's group stays blocked until the user intervenes.
func orders() *flow {
	poison := 0
	customer := func(i int, _ float64) string {
		if poison > 0 && (i-poison)%5%3 == 0 {
			return "customer-8841"
		}
		return fmt.Sprint("customer-", 7000+i*37%900)
	}

	return &flow{
		queue:       "orders.fifo",
		sender:      "shop-web",
		receiver:    "orders-worker",
		deadLetters: "orders-dlq.fifo",
		rate:        16,
		group:       customer,
		body: func(i int, minute float64) string {
			address := `{"city":"Malmö","country":"SE"}`
			if poison == 0 && minute > -10 {
				poison = i
				address = "null"
			}
			return fmt.Sprintf(`{"event":"order.placed","order":"A-%d","customer":%q,"items":[{"sku":%d,"count":2}],"address":%s}`,
				70000+i, customer(i, minute), 40000+i%300, address)
		},
		fails: func(m Message) (bool, int) {
			backoff := 170
			if m.Attributes.Receives == maxReceives-1 {
				backoff = 4 * 3600
			}
			return strings.Contains(m.Body, `"address":null`), backoff
		},
	}
}
