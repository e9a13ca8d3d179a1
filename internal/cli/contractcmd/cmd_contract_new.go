package contractcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
)

type newContractJSON struct {
	Contract string   `json:"contract"`
	Template string   `json:"template"`
	Files    []string `json:"files"`
}

// NewCommand returns aergo contract new.
func (a Env) NewCommand() *ucli.Command {
	return &ucli.Command{
		Name: "new", Usage: "write a contract and its test from a template", ArgsUsage: "NAME",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "template", Usage: "use template `T` (default: the template called NAME, or else shop)"},
			&ucli.StringFlag{Name: "supply", Usage: "for a coin: issue `N` coins (default: 1000000)"},
			&ucli.StringFlag{Name: "split", Usage: "for a coin: distribute the coins as listed in the CSV `FILE`"},
			&ucli.BoolFlag{Name: "confidential", Usage: "for a coin or market: add read rules, so that customers see only their own rows"},
		},
		Action: a.contractNew,
	}
}

// ValidName matches the form of a contract's name.
var ValidName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,62}$`)

func (a Env) contractNew(c *ucli.Context) error {
	name := c.Args().First()
	if !ValidName.MatchString(name) || strings.HasPrefix(name, "aergo_") || strings.HasSuffix(name, "_test") {
		return fault.New(fault.InvalidArgument, "aergo contract new shop", "%q cannot be the name of a contract: use lower-case letters, digits and _, begin with a letter, not with aergo_, and do not end in _test", name)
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
		if source, tests, err = a.shapeCoin(c, source, tests); err != nil {
			return err
		}
	} else if c.IsSet("supply") || c.IsSet("split") {
		return fault.New(fault.InvalidArgument, "aergo contract new "+name+" --template coin", "--supply and --split work only with the template coin, not with %s", template)
	}
	if r, err := a.Open(); errors.Is(err, a.ErrServed) {
		return err
	} else if err == nil { // without a ledger, the template stays in the dialect that most ledgers run
		engine, err := r.Ledger().CurrentEngine()
		if err != nil {
			return err
		}
		if engine > 1 {
			source = templates.Latest(source)
		}
	}
	files, err := a.writeContract(name, []byte(source), []byte(tests))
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
func (a Env) writeContract(name string, source, tests []byte) ([]string, error) {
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
