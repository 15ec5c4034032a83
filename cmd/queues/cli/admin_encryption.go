package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"text/tabwriter"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine"
	"queues/engine/store/encryption"
)

// encryptionCommand is "queues admin encryption".
type encryptionCommand struct {
	List    encryptionListCommand    `cmd:"" default:"withargs" help:"List encryption keys, without their key material."`
	Create  encryptionCreateCommand  `cmd:"" help:"Create an encryption key, and the key file if necessary."`
	Rotate  encryptionRotateCommand  `cmd:"" help:"Add a new version of a key, which is used for new messages."`
	Enable  encryptionEnableCommand  `cmd:"" help:"Enable a disabled encryption key."`
	Disable encryptionDisableCommand `cmd:"" help:"Disable a key, so that its messages cannot be read."`
	Rewrap  encryptionRewrapCommand  `cmd:"" help:"Re-encrypt a server's data keys, so that old key versions can be removed."`
}

func (encryptionCommand) Help() string {
	return "These commands edit the key file, which a running server reloads automatically. Every node needs the same file. " +
		`Encrypted messages cannot be recovered without it, so keep a copy separate from your backups. See "queues help encryption".`
}

// encryptionFile has the flags that all encryption subcommands share.
type encryptionFile struct {
	jsonFlag
	File string `name:"encryption-keys" env:"QUEUES_ENCRYPTION_KEYS" default:"encryption.yaml" placeholder:"FILE" help:"Encryption key file (default: ./${default})."`
}

type encryptionCreateCommand struct {
	encryptionFile
	Name    string   `arg:"" optional:"" help:"Name of the key, for use as a queue's KmsMasterKeyId. Omit it to create only the server's default key."`
	Alias   []string `placeholder:"alias/NAME" help:"Alternative name for the key. Can be repeated."`
	Account string   `placeholder:"DIGITS" help:"Allow only this account's queues to use the key (default: all accounts)."`
}

func (encryptionCreateCommand) Help() string {
	return examples("queues admin encryption create", "queues admin encryption create billing --alias alias/billing")
}

func (c encryptionCreateCommand) key() encryption.NewKey {
	return encryption.NewKey{Name: c.Name, Aliases: c.Alias, Account: c.Account}
}

func (c encryptionCreateCommand) AfterApply() error { return c.key().Validate() }

func (c encryptionCreateCommand) Run(env Env) error {
	_, before := os.Stat(c.File)
	err := encryption.AddKey(c.File, c.key())
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("cannot create %s; create its directory first: %w", c.File, err)
	case err != nil:
		return err
	case before != nil: // a user who forgot the flag or lost the file must not mistake the new file for the server's
		printLines(env.Err, c.File+" is a new file, so it cannot decrypt messages that were encrypted with a different key file")
	}

	name := cmp.Or(c.Name, encryption.ServerName)
	return c.report(env.Out, map[string]any{"name": name, "file": c.File}, "Added the key %s to %s. Keep a copy of this file, separate from your backups.\n", name, c.File)
}

type encryptionListCommand struct{ encryptionFile }

func (encryptionListCommand) Help() string {
	return examples("queues admin encryption list")
}

func (c encryptionListCommand) Run(env Env) error {
	file, warnings, err := encryption.ReadFile(c.File)
	if err != nil {
		return err
	}
	printLines(env.Err, warnings...)

	out := terminal.New(env.Out, 0, noColor)
	table := tabwriter.NewWriter(env.Out, 0, 0, 2, ' ', 0)
	if !c.JSON {
		_, _ = fmt.Fprintln(table, "NAME\tALIASES\tACCOUNT\tVERSIONS\tNEWEST\tSTATE") // Flush has the error
	}

	for _, k := range file.Keys {
		var versions []string
		var numbers []int
		for _, v := range k.Versions {
			versions = append(versions, strconv.Itoa(v.Number))
			numbers = append(numbers, v.Number)
		}
		state := "disabled"
		if k.Enabled {
			state = "enabled"
		}

		if c.JSON {
			out.JSON(map[string]any{"name": k.Name, "aliases": append([]string{}, k.Aliases...), "account": k.Account, "versions": numbers, "state": state})
			continue
		}
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", k.Name, cmp.Or(strings.Join(k.Aliases, ","), "-"), cmp.Or(k.Account, "all"),
			strings.Join(versions, ","), cmp.Or(k.Newest().Created, "-"), state)
	}

	return errors.Join(out.Err(), table.Flush())
}

type encryptionRotateCommand struct {
	encryptionFile
	Name string `arg:"" optional:"" help:"Name or alias of the key (default: the server's default key)."`
}

func (encryptionRotateCommand) Help() string {
	return "Existing messages remain readable." +
		examples("queues admin encryption rotate billing")
}

func (c encryptionRotateCommand) Run(env Env) error {
	if err := encryption.Rotate(c.File, cmp.Or(c.Name, engine.ServerKey)); err != nil {
		return err
	}
	name := cmp.Or(c.Name, encryption.ServerName)
	return c.report(env.Out, map[string]any{"name": name, "file": c.File},
		"Added a new version of the key %s to %s. Update your copies of this file, then run \"queues admin encryption rewrap\".\n", name, c.File)
}

// encryptionKeyName is the argument of the subcommands that change a key's state.
type encryptionKeyName struct {
	Name string `arg:"" help:"Name or alias of the key."`
}

type encryptionDisableCommand struct {
	encryptionFile
	encryptionKeyName
}

func (encryptionDisableCommand) Help() string {
	return "The messages are kept, and become readable again when the key is enabled." +
		examples("queues admin encryption disable billing")
}

func (c encryptionDisableCommand) Run(env Env) error {
	if err := encryption.SetEnabled(c.File, c.Name, false); err != nil {
		return err
	}
	return c.report(env.Out, map[string]any{"name": c.Name, "state": "disabled", "file": c.File}, "Disabled the key %s in %s.\n", c.Name, c.File)
}

type encryptionEnableCommand struct {
	encryptionFile
	encryptionKeyName
}

func (encryptionEnableCommand) Help() string {
	return examples("queues admin encryption enable billing")
}

func (c encryptionEnableCommand) Run(env Env) error {
	if err := encryption.SetEnabled(c.File, c.Name, true); err != nil {
		return err
	}
	return c.report(env.Out, map[string]any{"name": c.Name, "state": "enabled", "file": c.File}, "Enabled the key %s in %s.\n", c.Name, c.File)
}
