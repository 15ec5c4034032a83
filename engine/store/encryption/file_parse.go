package encryption

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"regexp"
	"slices"
	"strconv"
	"sync"

	"go.yaml.in/yaml/v4"

	"queues/engine"
	"queues/engine/base/configfile"
	"queues/engine/base/shell"
)

var (
	validName  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`) })
	validAlias = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^alias/[A-Za-z0-9/_-]{1,250}$`) })
)

const (
	wantName    = "a name has up to 64 letters, digits, hyphens and underscores"
	wantAlias   = `an alias is "alias/" and then letters, digits, hyphens, underscores and slashes`
	wantAccount = "an account has 12 digits"
)

// parser reads a key file.
type parser struct{ configfile.Reader }

// parse returns the keys of a file. Its error is [configfile.Problems].
func parse(path string, data []byte) (*File, error) {
	f, _, err := parseDocument(path, data)
	return f, err
}

// parseDocument parses a key file, and returns both the keys and the YAML document for editing.
func parseDocument(path string, data []byte) (*File, *yaml.Node, error) {
	p := &parser{configfile.Reader{
		File:        path,
		EmptyAdvice: `restore it from your copy, or remove it and make a first one with "queues admin encryption create --encryption-keys ` + shell.Quote(path) + `"`,
	}}
	document := p.Load(data)
	if document == nil {
		return nil, nil, p.Err()
	}

	f := p.file(document.Content[0])
	if err := p.Err(); err != nil {
		return nil, nil, err
	}
	return f, document, nil
}

func (p *parser) file(top *yaml.Node) *File {
	f := &File{byID: map[string]*Key{}}
	for _, n := range p.List(p.Mapping(top, "the file", "keys")["keys"]) {
		k := p.key(n)
		f.Keys = append(f.Keys, k)
		for _, id := range append([]string{k.Name}, k.Aliases...) {
			p.require(f.byID[id] == nil, n, "the name or an alias of this key is used twice")
			f.byID[id] = k
		}
	}

	p.require(f.server() != nil, top, "one key must be the server's own, with the alias "+engine.ServerKey)
	return f
}

func (p *parser) key(n *yaml.Node) *Key {
	fields := p.Mapping(n, "a key", "name", "aliases", "account", "enabled", "versions")
	k := &Key{
		Name:    p.text(fields["name"]),
		Account: p.text(fields["account"]),
		Enabled: fields["enabled"] == nil || p.Bool(fields["enabled"]),
	}
	p.require(validName().MatchString(k.Name), n, wantName)
	p.require(fields["account"] == nil || engine.IsAccount(k.Account), n, wantAccount)

	for _, item := range p.List(fields["aliases"]) {
		alias := p.text(item)
		p.require(validAlias().MatchString(alias), item, wantAlias)
		p.require(alias != engine.ServerKey || k.Account == "", item, "the server's own key is for all accounts")
		k.Aliases = append(k.Aliases, alias)
	}

	for _, item := range p.List(fields["versions"]) {
		v := p.version(item)
		isDuplicate := slices.ContainsFunc(k.Versions, func(earlier Version) bool { return earlier.Number == v.Number })
		p.require(!isDuplicate, item, "the key has this version twice")
		k.Versions = append(k.Versions, v)
	}
	p.require(len(k.Versions) > 0, n, "a key needs a version")
	slices.SortFunc(k.Versions, func(a, b Version) int { return a.Number - b.Number })

	return k
}

func (p *parser) version(n *yaml.Node) Version {
	fields := p.Mapping(n, "a version", "version", "created", "material")
	number, err := strconv.ParseInt(p.text(fields["version"]), 10, 32)
	p.require(err == nil && number > 0, n, "a version is a number from 1 up")
	v := Version{Number: int(number), Created: p.text(fields["created"])}

	material, err := base64.StdEncoding.DecodeString(p.text(fields["material"]))
	valid := err == nil && len(material) == keyBytes
	p.require(valid, n, "material is 32 random bytes in base64")
	if valid {
		v.cipher = newXAESCipher(material)
		v.handleSecret = must(hkdf.Key(sha256.New, material, nil, "receipt handles", keyBytes))
	}
	return v
}

// require reports rule as a problem at n unless ok is true. Only the first problem is reported, because
// later problems may be its consequences.
func (p *parser) require(ok bool, n *yaml.Node, rule string) {
	if !ok && p.Failures() == 0 {
		p.Fail(n, "%s", rule)
	}
}

func (p *parser) text(n *yaml.Node) string { return p.Scalar(n, configfile.Form{}) }
