// Package sigv4 verifies AWS Signature Version 4, in the Authorization header or in the
// query string of a presigned request.
//
// Principles:
//
//   - Two steps. [Verifier.Claim] applies all checks that do not need the body,
//     including the key lookup. [Claim.Verify] then checks the signature. So an unknown
//     key cannot make the server buffer a body.
//   - The order, codes and texts of the checks follow AWS.
//   - The canonical request is built from the raw request: the target byte for byte,
//     and the headers that the signature names.
//   - Hashing and memory are bounded by the request's size, whatever it names or
//     repeats.
//   - Signatures and tokens are compared in constant time. Errors contain no secrets.
//
// A signature has no nonce. Anyone who can read a request can replay it within its
// fifteen minutes. Only TLS prevents that.
//
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv.html
package sigv4
