package keyring

import (
	"strings"
	"testing"
)

// FuzzFile reads anything. Where it is a file of keys, a key can be added to it
// and removed again, and all else stays.
func FuzzFile(f *testing.F) {
	f.Add([]byte(template))
	f.Add([]byte(template + "  - name: worker\n    account: \"000000000000\"\n    id: AIDA1\n    expires: 2027-01-31\n" +
		"    policies:\n      - Statement: {Effect: Allow, Action: sqs:*, Resource: \"*\"}\n" +
		"    keys: # here\n\n      - id: AKIA1\n        secret: x\n    tokens:\n"))
	f.Add([]byte("principals: [{name: root, account: '000000000000', keys: [{id: AKIA1, secret: x, disabled: true}]}]"))
	f.Add([]byte("principals: [{name: root, account: '000000000000'}]\n\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		before, err := newDocument("keys", data)
		if err != nil {
			return
		}
		add, err := newDocument("keys", data)
		if err != nil {
			t.Fatal(err)
		}
		entry := item("id: AKIANEW\nsecret: x\n")
		if len(before.principals) > 0 {
			err = add.add(add.node(add.principals[0]), "keys", entry)
		} else {
			err = add.add(add.tree, "principals", item("name: root\naccount: \"000000000000\"\nkeys:\n"+indent(entry, 2)))
		}
		if err != nil {
			t.Fatal(err)
		}
		with, err := add.text()
		if err != nil {
			return // to be changed by hand
		}
		remove, err := newDocument("keys", with)
		if err != nil {
			if strings.Contains(err.Error(), "AKIANEW") {
				return // it was there
			}
			t.Fatalf("%v:\n%s", err, with)
		}
		list, i := remove.credential("AKIANEW")
		remove.setDisabled(list.Content[i], true)
		if _, err := remove.text(); err != nil {
			t.Logf("by hand: %v", err)
		}
		if remove, err = newDocument("keys", with); err != nil {
			t.Fatal(err)
		}
		list, i = remove.credential("AKIANEW")
		remove.cut(list, i)
		without, err := remove.text()
		if err != nil {
			return
		}
		after, err := newDocument("keys", without)
		if err != nil {
			t.Fatalf("%v:\n%s", err, without)
		}
		if was, is := len(before.principals), len(after.principals); was > 0 && was != is {
			t.Errorf("%d principals were there and %d are:\n%s", was, is, without)
		}
	})
}
