package data

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
)

type newContractJSON struct {
	Contract string   `json:"contract"`
	Template string   `json:"template"`
	Files    []string `json:"files"`
}

// contractNewCommand returns aergo contract new.
func contractNewCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "new", Usage: "write a contract and its test from a template", ArgsUsage: "NAME",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "template", Usage: "use template `T` (default: the template called NAME, or else shop)"},
			&ucli.StringFlag{Name: "supply", Usage: "for a coin: issue `N` coins (default: 1000000)"},
			&ucli.StringFlag{Name: "split", Usage: "for a coin: distribute the coins as listed in the CSV `FILE`"},
			&ucli.BoolFlag{Name: "confidential", Usage: "for a coin or market: add read rules, so that customers see only their own rows"},
		},
		Action: a.Action(contractNew),
		Rights: func(c *ucli.Context) forward.Rights {
			name := c.Args().First()
			files := map[string]forward.Access{name + ".sql": forward.Create, name + "_test.sql": forward.Create}
			files["coin.sql"] = forward.Create // it looks whether the tests have their coin
			return forward.Rights{Files: files}
		},
		Description: `Writes NAME.sql and NAME_test.sql, without overwriting files.
Templates: shop, bank, coin, vote, supply, registry, partners, feed, swap, names, market, horde, invoices.
The last has exact amounts, dates and generated keys.

For a new coin contract, --split names a CSV file that says who receives the coins. Its columns are
account, coins (a number, or a share such as 20%) and until (an optional date until which the coins
are locked). The deployer gets the remainder.`,
	}
}

func contractNew(a *command.Context, c *ucli.Context) error {
	name := c.Args().First()
	if err := importer.CheckContractName(name, "aergo contract new shop"); err != nil {
		return err
	}
	template := c.String("template")
	switch {
	case !c.IsSet("template") && slices.Contains(templates.Names[:], name):
		template = name
	case !c.IsSet("template"):
		template = templates.Names[0]
	case !slices.Contains(templates.Names[:], template):
		hint := "Templates: " + strings.Join(templates.Names[:], ", ")
		return fault.New(fault.InvalidFlagValue, suggest.JoinHints(suggest.DidYouMean(template, templates.Names[:]), hint), "there is no template %q", template)
	}
	var texts [2][]byte
	for i, suffix := range []string{".sql", contracttest.Suffix} {
		var err error
		if texts[i], err = templates.Files.ReadFile(template + suffix); err != nil {
			return fmt.Errorf("reading template %s: %w", template, err)
		}
	}
	// A test names its own contract where the contract holds coins.
	source, tests := string(texts[0]), strings.NewReplacer("'"+template+"'", "'"+name+"'", "'"+template+"/", "'"+name+"/").Replace(string(texts[1]))
	if c.Bool("confidential") {
		var ok bool
		if source, tests, ok = templates.Confidential(template, source, tests); !ok {
			return fault.New(fault.InvalidArgument, "Leave out --confidential, and add READ RULE statements to the file.", "--confidential works only with the templates coin and market, not with %s", template)
		}
	}
	if template == "coin" {
		var err error
		if source, tests, err = shapeCoin(a, c, source, tests); err != nil {
			return err
		}
	} else if c.IsSet("supply") || c.IsSet("split") {
		return fault.New(fault.InvalidArgument, "aergo contract new "+name+" --template coin", "--supply and --split work only with the template coin, not with %s", template)
	}
	files, err := writeContract(a, name, []byte(source), []byte(tests))
	if err != nil {
		return err
	}
	a.Done("%s and %s, from template %s.", files[0], files[1], template)
	if _, err := a.Disk.Lstat(a.Path("coin.sql")); err != nil && strings.Contains(source, "\nUSE coin ") {
		a.Say("  This contract uses the contract coin for payments, so its tests need coin in this folder: aergo contract new coin")
	}
	a.Next("aergo test · aergo deploy %s", files[0])
	return a.Document(newContractJSON{name, template, files})
}

// writeContract writes a contract and its tests, or none of them if one of the files exists.
func writeContract(a *command.Context, name string, source, tests []byte) ([]string, error) {
	files := []string{name + ".sql", name + contracttest.Suffix}
	for _, f := range files {
		path, err := a.Output(f)
		if err != nil {
			return nil, err
		}
		if _, err := a.Disk.Lstat(path); err == nil {
			return nil, fault.New(fault.OutputExists, "Work in another folder, or move the file away.", "%s exists already, and is not overwritten", f)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, fault.New(fault.FileAccess, "", "%s cannot be written: %w", f, err)
		}
	}
	for i, text := range [][]byte{source, tests} {
		if err := a.Disk.WriteNew(a.Path(files[i]), text); err != nil {
			return nil, fault.New(fault.FileAccess, "", "%s cannot be written: %w", files[i], err)
		}
	}
	return files, nil
}
