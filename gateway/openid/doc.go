// Package openid lets the holders of OpenID Connect tokens act as the principals that trust
// them: services through STS, and people by signing in to the console.
//
//   - It calls only the issuers of the keys file, and only when a token needs it.
//   - A node remembers each issuer's keys, and keeps them while the issuer is unreachable.
//     All else is in the sessions of [keyring.Federation], so any node serves any step.
//
// DESIGN.md has the reasons.
package openid
