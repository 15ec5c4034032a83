package encryption

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine"
)

var (
	validName  = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`)
	validAlias = regexp.MustCompile(`^alias/[A-Za-z0-9/_-]{1,250}$`)
	lineOf     = regexp.MustCompile(`(?:line |L)(\d+)`)
)

const (
	wantName    = "a name has up to 64 letters, digits, hyphens and underscores"
	wantAlias   = `an alias is "alias/" and then letters, digits, hyphens, underscores and slashes`
	wantAccount = "an account has 12 digits"
)

// parser reads a key file. Its errors name lines and never quote them: a slip of the
// keyboard can put material anywhere.
type parser struct {
	path string
	err  error
}

// parseTree returns the only document of a file.
func parseTree(path string, data []byte) (*yaml.Node, error) {
	var tree yaml.Node
	d := yaml.NewDecoder(bytes.NewReader(data))
	err := d.Decode(&tree)
	switch {
	case errors.Is(err, io.EOF) || err == nil && len(tree.Content) != 1:
		return nil, fmt.Errorf(`%s is empty: restore it from your copy, or remove it and make a first one with "queues encryption new"`, path)
	case err != nil:
		if line := lineOf.FindStringSubmatch(err.Error()); line != nil {
			path += ":" + line[1]
		}
		return nil, fmt.Errorf("%s: this is not valid YAML", path)
	case !errors.Is(d.Decode(new(yaml.Node)), io.EOF):
		return nil, fmt.Errorf("%s has more than one YAML document", path)
	}
	return &tree, nil
}

func parse(path string, data []byte) (*File, error) {
	tree, err := parseTree(path, data)
	if err != nil {
		return nil, err
	}
	p, f, root := &parser{path: path}, &File{byID: map[string]*Key{}}, tree.Content[0]
	for _, n := range p.list(p.fields(root, "keys")["keys"]) {
		k := p.key(n)
		f.Keys = append(f.Keys, k)
		for _, id := range append([]string{k.Name}, k.Aliases...) {
			p.require(f.byID[id] == nil, n, "the name or an alias of this key is used twice")
			f.byID[id] = k
		}
	}
	p.require(f.server() != nil, root, "one key must be the server's own, with the alias "+engine.ServerKey)
	if p.err != nil {
		return nil, p.err
	}
	return f, nil
}

func (p *parser) key(n *yaml.Node) *Key {
	fields := p.fields(n, "name", "aliases", "account", "enabled", "versions")
	k := &Key{Name: p.text(fields["name"]), Account: p.text(fields["account"])}
	p.require(validName.MatchString(k.Name), n, wantName)
	p.require(fields["account"] == nil || engine.IsAccount(k.Account), n, wantAccount)
	enabled := p.text(fields["enabled"])
	k.Enabled = enabled != "false"
	p.require(fields["enabled"] == nil || enabled == "true" || enabled == "false", n, "enabled is true or false")
	for _, alias := range p.list(fields["aliases"]) {
		k.Aliases = append(k.Aliases, p.text(alias))
		p.require(validAlias.MatchString(alias.Value), alias, wantAlias)
		p.require(alias.Value != engine.ServerKey || k.Account == "", alias, "the server's own key is for all accounts")
	}
	for _, item := range p.list(fields["versions"]) {
		v := p.version(item)
		_, missing := k.version(v.Number)
		p.require(missing != nil, item, "the key has this version twice")
		k.Versions = append(k.Versions, v)
	}
	p.require(len(k.Versions) > 0, n, "a key needs a version")
	slices.SortFunc(k.Versions, func(a, b Version) int { return a.Number - b.Number })
	return k
}

func (p *parser) version(n *yaml.Node) Version {
	fields := p.fields(n, "version", "created", "material")
	number, err := strconv.ParseInt(p.text(fields["version"]), 10, 32)
	p.require(err == nil && number > 0, n, "a version is a number from 1 up")
	v := Version{Number: int(number), Created: p.text(fields["created"])}
	material, err := base64.StdEncoding.DecodeString(p.text(fields["material"]))
	if p.require(err == nil && len(material) == keyBytes, n, "material is 32 random bytes in base64") {
		v.box = newBox(material)
		v.handleSecret = must(hkdf.Key(sha256.New, material, nil, "receipt handles", keyBytes))
	}
	return v
}

// require keeps the first complaint, and returns ok.
func (p *parser) require(ok bool, n *yaml.Node, want string) bool {
	if !ok && p.err == nil {
		p.err = fmt.Errorf("%s:%d: %s", p.path, n.Line, want)
	}
	return ok
}

func (p *parser) fields(n *yaml.Node, known ...string) map[string]*yaml.Node {
	want, fields := "the fields here are "+strings.Join(known, ", ")+", each at most once", map[string]*yaml.Node{}
	if p.require(n.Kind == yaml.MappingNode, n, want) {
		for pair := range slices.Chunk(n.Content, 2) {
			p.require(slices.Contains(known, pair[0].Value) && fields[pair[0].Value] == nil, pair[0], want)
			fields[pair[0].Value] = pair[1]
		}
	}
	return fields
}

func (p *parser) list(n *yaml.Node) []*yaml.Node {
	if n == nil || !p.require(n.Kind == yaml.SequenceNode, n, "this must be a list") {
		return nil
	}
	return n.Content
}

func (p *parser) text(n *yaml.Node) string {
	if n == nil || !p.require(n.Kind == yaml.ScalarNode, n, "this must be a single value") {
		return ""
	}
	return n.Value
}
