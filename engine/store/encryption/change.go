package encryption

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"go.yaml.in/yaml/v4"

	"queues/engine"
	"queues/engine/configfile"
)

// ServerName is the name that the server's own key gets in a new file.
const ServerName = "server"

// template is a new file. Its version follows.
const template = `# The keys that encrypt messages at rest. "queues encryption" changes this file and keeps
# your comments. Without it the messages are lost: keep a copy, apart from the backups.
keys:
  - name: ` + ServerName + `
    aliases: [` + engine.ServerKey + `]
    enabled: true
    versions:
      - version: 1
        created: %s
        material: %s
`

// NewKey describes a key to add.
type NewKey struct {
	// Name is empty to make only the file, with the server's own key.
	Name    string
	Aliases []string
	Account string
}

// Validate checks what does not depend on the file.
func (k NewKey) Validate() error {
	switch {
	case k.Name == "" && (len(k.Aliases) > 0 || k.Account != ""):
		return errors.New("a key with an alias or an account needs a name")
	case k.Name != "" && !validName.MatchString(k.Name):
		return fmt.Errorf("%q: %s", k.Name, wantName)
	case k.Account != "" && !engine.IsAccount(k.Account):
		return fmt.Errorf("%q: %s", k.Account, wantAccount)
	}
	for _, alias := range k.Aliases {
		if !validAlias.MatchString(alias) {
			return fmt.Errorf("%q: %s", alias, wantAlias)
		}
	}
	return nil
}

// AddKey adds a key to a file. It first makes a missing file, with the server's own key.
func AddKey(path string, k NewKey) error {
	if err := k.Validate(); err != nil {
		return err
	}
	fresh := fmt.Sprintf(template, today(), newMaterial())
	return configfile.Change(path, fresh, func(data []byte) ([]byte, error) {
		if k.Name == "" && string(data) == fresh {
			return data, nil
		}
		return edit(path, data, func(f *File, keys *yaml.Node) error {
			for _, id := range append([]string{cmp.Or(k.Name, engine.ServerKey)}, k.Aliases...) {
				if f.byID[id] != nil {
					return fmt.Errorf(`%s has the key %s already: choose another name, or give it new material with "queues encryption rotate"`, path, id)
				}
			}
			keys.Content = append(keys.Content, k.node())
			return nil
		})
	})
}

func (k NewKey) node() *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	set(n, "name", scalar(k.Name))
	if len(k.Aliases) > 0 {
		aliases := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
		for _, alias := range k.Aliases {
			aliases.Content = append(aliases.Content, scalar(alias))
		}
		set(n, "aliases", aliases)
	}
	if k.Account != "" {
		set(n, "account", &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: k.Account})
	}
	set(n, "enabled", scalar("true"))
	set(n, "versions", &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{newVersion(1)}})
	return n
}

// Rotate gives the key with that name or alias a new version.
func Rotate(path, id string) error {
	return changeKey(path, id, func(k *Key, n *yaml.Node) {
		versions := field(n, "versions")
		versions.Content = append(versions.Content, newVersion(k.Newest().Number+1))
	})
}

// SetEnabled enables or disables the key with that name or alias.
func SetEnabled(path, id string, enabled bool) error {
	return changeKey(path, id, func(_ *Key, n *yaml.Node) {
		if old := field(n, "enabled"); old != nil {
			old.Value = strconv.FormatBool(enabled) // its comments stay
		} else {
			set(n, "enabled", scalar(strconv.FormatBool(enabled)))
		}
	})
}

func changeKey(path, id string, change func(*Key, *yaml.Node)) error {
	return configfile.Change(path, "", func(data []byte) ([]byte, error) {
		return edit(path, data, func(f *File, keys *yaml.Node) error {
			i := slices.Index(f.Keys, f.byID[id])
			if i < 0 {
				return fmt.Errorf(`%s has no key %q: see "queues encryption list"`, path, id)
			}
			change(f.Keys[i], keys.Content[i])
			return nil
		})
	})
}

// edit changes the list of keys in a valid file, and checks the result.
func edit(path string, data []byte, change func(f *File, keys *yaml.Node) error) ([]byte, error) {
	f, err := parse(path, data)
	if err != nil {
		return nil, err
	}
	tree, _ := parseTree(path, data) // as a moment ago
	if err := change(f, field(tree.Content[0], "keys")); err != nil {
		return nil, err
	}
	if data, err = yaml.Dump(tree, yaml.WithCompactSeqIndent(false)); err != nil {
		return nil, fmt.Errorf("%s is written in a way that cannot be changed here: change it by hand", path)
	}
	_, err = parse(path, data)
	return data, err
}

func newVersion(number int) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	set(n, "version", scalar(strconv.Itoa(number)))
	set(n, "created", scalar(today()))
	set(n, "material", scalar(newMaterial()))
	return n
}

func newMaterial() string { return base64.StdEncoding.EncodeToString(randomKey()) }

func today() string {
	return time.Now().UTC().Format(time.DateOnly) //nolint:forbidigo // a note for people, not the time of a message
}

func scalar(value string) *yaml.Node { return &yaml.Node{Kind: yaml.ScalarNode, Value: value} }

func set(n *yaml.Node, name string, value *yaml.Node) {
	n.Content = append(n.Content, scalar(name), value)
}

// field returns the value of a field, or nil.
func field(n *yaml.Node, name string) *yaml.Node {
	for pair := range slices.Chunk(n.Content, 2) {
		if pair[0].Value == name {
			return pair[1]
		}
	}
	return nil
}
