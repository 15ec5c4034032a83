package apitypes

// Issuers names the OpenID Connect providers through which people sign in.
type Issuers struct {
	Issuers []string `json:"issuers"`
}

// StartSignIn begins a sign-in through a provider.
type StartSignIn struct {
	Issuer string `json:"issuer"`
}

// StartedSignIn says where the browser goes next.
type StartedSignIn struct {
	URL string `json:"url"`
}

// FinishSignIn has what the provider has sent the browser back with.
type FinishSignIn struct {
	Issuer string `json:"issuer"`
	Code   string `json:"code"`
	State  string `json:"state"`
}
