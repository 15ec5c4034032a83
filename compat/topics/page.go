package topics

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"

	"queues/protocol/sns"
)

// pageSize is the maximum number of entries in a list response.
const pageSize = 100

// A NextToken is the base64 of a checksum and the last entry of its page. It is self-contained,
// so it works on any node and after a restart. The checksum rejects corrupt tokens and tokens from
// other lists. It needs no secret, because a token grants no access.

// paginator creates and validates NextToken values. The string identifies one list by its action and its
// namespace or topic.
type paginator string

const checksumBytes = 8

// token returns the NextToken for the page that follows the entry last.
func (p paginator) token(last string) *string {
	sum := sha256.Sum256([]byte(string(p) + "\x00" + last))
	return new(base64.StdEncoding.EncodeToString(append(sum[:checksumBytes], last...)))
}

// parseToken validates a NextToken and returns the last entry of the previous page, or "" if there is no token.
func (p paginator) parseToken(token *string) (last string, err error) {
	if deref(token) == "" {
		return "", nil
	}
	// A token that is too long or does not decode fails the comparison below.
	decoded, _ := base64.StdEncoding.DecodeString((*token)[:min(len(*token), maxReference)])
	last = string(decoded[min(checksumBytes, len(decoded)):])
	if *p.token(last) != *token {
		return "", sns.Invalid("NextToken")
	}
	return last, nil
}

func newPaginator(parts ...string) paginator { return paginator(strings.Join(parts, " ")) }
