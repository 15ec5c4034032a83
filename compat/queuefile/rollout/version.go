package rollout

import (
	"cmp"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"queues/compat/queuefile"
)

const digestBytes = 12

// digestIterations makes each guess of a secret as expensive as a guess of a password. Only tests change it.
var digestIterations = 600_000

// version identifies the content of a configuration file.
type version struct {
	// Owner is empty if the file names none.
	Owner string `json:"owner,omitempty"`
	// Name is the base name of the file.
	Name   string `json:"name"`
	Digest string `json:"digest"`
}

func (v version) owner() string { return cmp.Or(v.Owner, v.Name) }

// conflictsWith reports whether v and other are different versions of one file. Adding or removing the line "owner"
// does not make it another file.
func (v version) conflictsWith(other version) bool {
	lacksOwner := v.Owner == "" || other.Owner == ""
	isSameFile := v.owner() == other.owner() || (lacksOwner && v.Name == other.Name)
	return isSameFile && v.Digest != other.Digest
}

// contentOf encodes what a file with resolved secrets declares in the store. It omits the functions, which belong to
// one node and may have another port on each.
func contentOf(f *queuefile.File) string {
	namespaces := append([]queuefile.Namespace{f.Namespace}, f.Namespaces...)
	for i, n := range namespaces {
		namespaces[i].Functions = nil
		namespaces[i].Queues = map[string]*queuefile.Queue{}
		for name, q := range n.Queues {
			shared := *cmp.Or(q, &queuefile.Queue{})
			shared.Functions = nil
			namespaces[i].Queues[name] = &shared
		}
	}

	content, _ := json.Marshal(namespaces) // a parsed file always encodes
	return string(content)
}

// versionOf returns the version of a file with the given content. The digest covers the secrets, because an old file
// would also undo their rotation. It is stored unencrypted, so it is computed like the hash of a password.
func versionOf(owner, name, content string) (version, error) {
	v := version{Owner: owner, Name: name}
	salt := sha256.Sum256([]byte("configuration file of " + v.owner()))
	digest, err := pbkdf2.Key(sha256.New, content, salt[:], digestIterations, digestBytes)
	if err != nil {
		return version{}, err
	}

	v.Digest = hex.EncodeToString(digest)
	return v, nil
}
