package payload

import (
	"path"
	"regexp"
	"strings"
	"unicode"
)

const (
	// minOpaque is the length from which a text without padding is taken for base64. Most IDs are shorter.
	minOpaque = 40
	// maxDigest is the length of SHA-512 in hex.
	maxDigest = 128
	// maxFileName keeps long ciphertext with a suffix such as ".v1" from being taken for a file's name.
	maxFileName = 255
)

// isOrdinary reports whether a text consists of words, IDs, paths and URLs, although it may be valid base64.
func isOrdinary(text string) bool {
	endsItem := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`"'<>,;|`, r) }
	for item := range strings.FieldsFuncSeq(text, endsItem) {
		isURL := strings.Contains(item, "://") || strings.Contains(item, "?")
		extension := path.Ext(item)
		isFile := len(item) <= maxFileName && len(extension) > len(".") && len(extension) <= len(".parquet")
		if isURL || isFile {
			continue
		}

		for run := range strings.FieldsFuncSeq(item, endsRun) {
			isPadded := len(run) > len(text)/2 && len(run)%4 >= 2 && strings.Contains(item, run+"=")
			if looksEncoded(run, isPadded) {
				return false
			}
		}
	}
	return true
}

// plainPart matches a word, or an ID in a single case, between the separators of a path. Short base64 rarely has one.
var plainPart = regexp.MustCompile(`(^|[-_/+\\])([A-Za-z][a-z]{3,}|[A-Z\d]{8,}|[a-z\d]{8,})([-_/+\\]|$)`)

// looksEncoded reports whether a run of the characters of base64 is unlikely to be a word, an ID, a digest or a path.
func looksEncoded(run string, isPadded bool) bool {
	capitals := 0
	for _, r := range run {
		if unicode.IsUpper(r) {
			capitals++
		}
	}

	// Two in five characters of base64 are capitals.
	hasBothCases := capitals >= max(len(run)/5, 1) && strings.ContainsFunc(run, unicode.IsLower)
	if len(run) > maxDigest {
		return hasBothCases || !strings.ContainsAny(run, `-_/+\`)
	}
	return hasBothCases && (isPadded || len(run) >= minOpaque && !plainPart.MatchString(run))
}
