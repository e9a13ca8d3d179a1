// Package flags defines the flags that several commands share, and reads their values.
package flags

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// All returns the flag --all.
func All() ucli.Flag {
	return &ucli.BoolFlag{Name: "all", Usage: "show all entries; without this, long lists are shortened on a terminal"}
}

// AllowChanged returns the flag --allow-changed.
func AllowChanged() ucli.Flag {
	return &ucli.BoolFlag{Name: "allow-changed", Usage: "run calls even if their meaning has changed since they were made, or work is lost"}
}

// Careful returns the flag --careful.
func Careful() ucli.Flag {
	return &ucli.BoolFlag{Name: "careful", Usage: "stop at conflicts, even if the setting merge.careful is false"}
}

// Adopt returns the flag --adopt.
func Adopt() ucli.Flag {
	return &ucli.BoolFlag{Name: "adopt", Usage: "sign again the work of authors who may not write here, or whose keys were changed or revoked"}
}

// View returns the view of a repository that --allow-changed asks for.
func View(c *ucli.Context, r *repo.Repository) *repo.Repository {
	if c.Bool("allow-changed") {
		return r.AllowChanged()
	}
	return r
}

// Global returns the flags of every command.
func Global() []ucli.Flag {
	return []ucli.Flag{
		&ucli.StringFlag{Name: "C", Usage: "run the command in folder `DIR`"},
		&ucli.StringFlag{Name: "repo", Usage: "use the repository in `DIR`"},
		&ucli.StringFlag{Name: "key", Usage: "sign with key `K`: a name, a file, or agent:COMMENT for a key in ssh-agent"},
		&ucli.StringFlag{Name: "passphrase-file", Usage: "read the key's passphrase from `FILE`"},
		&ucli.BoolFlag{Name: "read-only", Usage: "do not write to the repository's folder"},
		&ucli.BoolFlag{Name: "json", Usage: "print JSON"},
		&ucli.StringFlag{Name: "format", Usage: "print rows as `F`: table, csv, md or json"},
		&ucli.BoolFlag{Name: "yes", Aliases: []string{"y"}, Usage: "confirm a plan without a question, but accept no loss"},
		&ucli.BoolFlag{Name: "quiet", Aliases: []string{"q"}, Usage: "print only results, warnings and errors"},
		&ucli.BoolFlag{Name: "version", Usage: "print the version"},
	}
}

// Ledger returns --ledger, or zero.
func Ledger(c *ucli.Context) (h objectstore.Hash, err error) {
	if text := c.String("ledger"); text != "" {
		if h, err = objectstore.ParseHash(text); err != nil {
			return h, fault.New(fault.InvalidFlagValue, "Write all 64 digits of the ledger id: aergo status --json prints them.", "--ledger: %w", err)
		}
	}
	return h, nil
}

// Texts returns the values of the command's own flags that take a text, by their first names.
func Texts(c *ucli.Context) map[string][]string {
	texts := map[string][]string{}
	for _, flag := range c.Command.Flags {
		switch f := flag.(type) {
		case *ucli.StringSliceFlag:
			texts[f.Name] = c.StringSlice(f.Name)
		case *ucli.StringFlag:
			if c.IsSet(f.Name) {
				texts[f.Name] = []string{c.String(f.Name)}
			}
		}
	}
	return texts
}

// DropCalls returns the flag that accepts the loss of a branch's own calls.
func DropCalls() ucli.Flag {
	return &ucli.BoolFlag{Name: "drop-calls", Usage: "go on even if this undoes calls of the branch that it changes"}
}
