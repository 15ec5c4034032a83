package apitypes

// KeyList has the access keys and tokens that the server knows.
type KeyList struct {
	Keys []Key `json:"keys"`
}

// Key is an access key or a token, without its secret.
type Key struct {
	ID string `json:"id"`
	// Principal is the ARN of its owner.
	Principal string `json:"principal"`
	Disabled  bool   `json:"disabled"`
	// Expires and LastUsed are zero for never.
	Expires  Time `json:"expires,omitzero"`
	LastUsed Time `json:"lastUsed,omitzero"`
}
