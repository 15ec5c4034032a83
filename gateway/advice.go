package gateway

// advice suggests a fix for each rejection, for the list of recent calls.
var advice = map[Reason]string{
	Internal:            "This is an internal server error. Please report it, with the cause from the server log.",
	Stopping:            "The server was stopping. The request had no effect, and SDKs retry automatically.",
	NoMemory:            "Too many large messages are in transit at once. Use smaller batches, or raise --max-memory.",
	Busy:                "The request rate exceeds the disk's capacity or the key's rate limit. Send fewer requests, or use batches.",
	SlowBody:            "The client stopped in the middle of its request. Check the network and any proxies.",
	BrokenBody:          "The request was cut off. Check the client's timeouts and any proxies.",
	TooLarge:            "The request exceeds --max-request-bytes. Store large content elsewhere and send a reference to it.",
	LongURL:             "Configure the client to use POST instead of GET.",
	BadHost:             "Check the client's endpoint, and the Host header that a proxy forwards.",
	CrossSite:           "A web page sent this cross-origin request. If the page is yours, allow its origin with --allow-origin.",
	TLSRequired:         "The server runs with --require-tls. Use https://, and list any proxy that terminates TLS in --trusted-proxies.",
	Unavailable:         "The store is rejecting writes. Check the free disk space and the server's log.",
	IncompleteSignature: "Check that the access key ID and the secret key are not swapped and contain no spaces.",
	WrongSignature:      "Check the secret key. If a proxy changes the Host, set --public-url or --trusted-proxies.",
	UnknownKey:          "The key is unknown or disabled, or came with a wrong session token. \"queues key list\" shows the keys. An application that signs with an IAM role needs an endpoint token.",
	ExpiredToken:        "The credentials have expired. Create new credentials with \"queues key create\".",
	OutdatedSignature:   "The client signs with Signature Version 2. Update it, or set it to version 4.",
}
