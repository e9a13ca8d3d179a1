package access

import (
	"bytes"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
)

type keyJSON struct {
	Name    string `json:"name"`
	Account string `json:"account"`
	Public  string `json:"public"`
	Path    string `json:"path"`
	Used    bool   `json:"used"`            // the default key of this folder
	Agent   bool   `json:"agent,omitempty"` // the key is in ssh-agent
}

// record returns the JSON of a key. used is the account of this folder's default key.
func keyRecord(k keyring.Key, used objectstore.Account) keyJSON {
	return keyJSON{k.Name, string(k.Account), k.Line, k.Path, k.Account == used, k.Path == ""}
}

func KeyCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "key", Usage: "create and show keys", Category: "start",
		Subcommands: []*cmdline.Command{
			{
				Name: "new", Usage: "create a key", ArgsUsage: "NAME",
				Flags: []ucli.Flag{
					&ucli.BoolFlag{Name: "passphrase", Usage: "ask for a passphrase and encrypt the key with it"},
				},
				Action:      a.Action(keyNew),
				RunsLocally: cmdline.Always,
			},
			{Name: "list", Usage: "list the keys in the key folder and in ssh-agent", Action: a.Action(keyList)},
			{
				Name: "show", Usage: "show a key's account", ArgsUsage: "[NAME]",
				Flags: []ucli.Flag{
					&ucli.BoolFlag{Name: "public", Usage: "print only the public key"},
					&ucli.BoolFlag{Name: "account", Usage: "print only the account"},
				},
				Action:    a.Action(keyShow),
				Completes: cmdline.Keys,
			},
		},
	}
}

func keyNew(a *command.Context, c *ucli.Context) error {
	name := c.Args().First()
	if err := keyring.CheckName(name); err != nil {
		return err
	}
	phrase, err := newPassphrase(a, name)
	if err != nil {
		return err
	}
	k, err := a.KeyFiles().Create(name, phrase)
	if err != nil {
		return err
	}
	a.Done("Key %s, account %s", k.Name, k.Account)
	how := "not encrypted"
	if len(phrase) > 0 {
		how = "encrypted with its passphrase"
	}
	a.Say("  %s, %s. Keep a copy in a safe place: without this file you cannot sign, and anybody who has it can sign as you.", k.Path, how)
	return a.Document(keyRecord(k, ""))
}

// newPassphrase returns the passphrase for a new key, or nil for a key without one.
func newPassphrase(a *command.Context, name string) ([]byte, error) {
	if !a.Flags.Bool("passphrase") && a.Flags.String("passphrase-file") == "" {
		return nil, nil
	}
	ask := a.Passphrase("New passphrase of key " + name + ": ")
	if ask == nil {
		return nil, fault.New(fault.PassphraseNeeded, "aergo key new "+name+" --passphrase-file FILE", "a new key needs a passphrase, but there is no terminal to enter it")
	}
	phrase, err := ask()
	if err != nil {
		return nil, err
	}
	if len(phrase) == 0 {
		return nil, fault.New(fault.PassphraseNeeded, "For a key without a passphrase leave --passphrase out.", "the passphrase is empty")
	}
	if a.Flags.String("passphrase-file") == "" {
		again, err := a.Passphrase("Repeat the passphrase: ")()
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(phrase, again) {
			return nil, fault.New(fault.PassphraseNeeded, "Try again.", "the two passphrases differ")
		}
	}
	return phrase, nil
}

func keyList(a *command.Context, c *ucli.Context) error {
	openQuietly(a)
	own := a.Account()
	keys := append(a.Keyring.List(), a.Keyring.Agent()...)
	list := slicesx.Map(keys, func(k keyring.Key) keyJSON { return keyRecord(k, own) })
	if len(keys) == 0 {
		a.Say("There are no keys yet.")
		a.Next("aergo key new NAME")
	}
	var rows [][]string
	for _, k := range keys {
		mark := ""
		if k.Account == own {
			mark = "*"
		}
		rows = append(rows, []string{mark, k.Name, string(k.Account)})
	}
	a.Columns(rows)
	return a.Document(list)
}

// openQuietly opens the repository, if there is one, to find the name of its default key.
func openQuietly(a *command.Context) {
	_, _ = a.Open() // outside of a repository use the default key
}

func keyShow(a *command.Context, c *ucli.Context) error {
	name := c.Args().First()
	if name == "" {
		openQuietly(a)
		name = a.ChosenKey()
	}
	k, err := a.Keyring.Find(name)
	if err != nil {
		return err
	}
	switch {
	case a.JSON:
		return a.Emit(keyRecord(k, a.Account()))
	case c.Bool("public"):
		a.Say("%s", k.Line)
	case c.Bool("account"):
		a.Say("%s", k.Account)
	default:
		a.Columns([][]string{{"name", k.Name}, {"account", string(k.Account)}, {"public", k.Line}, {"file", k.Path}})
		if c.NArg() == 0 {
			return sayOwnNames(a)
		}
	}
	return nil
}

// sayOwnNames prints the user's name in the open ledger, or else on each host that they have joined.
func sayOwnNames(a *command.Context) error {
	if a.Repo != nil {
		if name := a.Repo.Ledger().NameOf(a.Account()); name != "" {
			a.Note("You are %s in this ledger. To see your roles: aergo access %s", human.Clean(name), human.ShellWord(human.Clean(name)))
		}
		return nil
	}
	hosts, err := places.KnownHosts(a).Read()
	for _, host := range hosts {
		if host.Name != "" {
			a.Note("You have joined %s as %s.", host.URL, human.Clean(host.Name))
		}
	}
	return err
}
