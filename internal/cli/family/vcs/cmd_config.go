package vcs

import (
	"unicode/utf8"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

func ConfigCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "config", Usage: "show or change the settings of this repository", ArgsUsage: "[NAME [VALUE]]", Category: "care",
		Description: "Prints the settings as TOML, or the one named NAME, such as serve.listen. With VALUE it changes the\n" +
			"setting; '' removes it. They are in .aergo/config.toml. A flag of a command takes precedence.\n\n" +
			"merge.careful is stored with the blocks instead, and is true by default: a conflict then waits for\n" +
			"aergo resolve. If it is false, your merge, pull, push, rebase and cherry-pick in this replica answer each\n" +
			"conflict as aergo resolve --theirs does, unless you add --careful. Servers and programs ignore it.",
		Action:      a.Action(runConfig),
		RunsLocally: func(c *ucli.Context) bool { return c.Args().First() != sending.CarefulSetting },
	}
}

func runConfig(a *command.Context, c *ucli.Context) error {
	if c.Args().First() == sending.CarefulSetting {
		return configCareful(a, c)
	}
	if err := suggest.ForeignSetting(c.Args().First()); err != nil {
		return err
	}
	dir, err := repo.Find(a.RepoDir())
	if err != nil {
		return err
	}
	s, err := daemon.ReadSettings(dir)
	if err != nil {
		return err
	}
	if c.NArg() == 0 {
		if a.JSON {
			return a.Emit(s)
		}
		_, err := a.Out.WriteString(s.Text())
		return err
	}
	names := []string{sending.CarefulSetting}
	for _, x := range s.List() {
		name := "serve." + x.Name
		names = append(names, name)
		if name != c.Args().First() {
			continue
		}
		if c.NArg() == 1 {
			a.Say("%s", human.Clean(*x.Value))
			return nil
		}
		serving.SetSetting(a, x, c.Args().Get(1))
		if !utf8.ValidString(*x.Value) {
			return fault.New(fault.InvalidArgument, "", "the value %q is not UTF-8, so the configuration cannot store it", *x.Value)
		}
		if err := atomicfile.Replace(daemon.SettingsFile(dir), []byte(s.Text()), 0o644); err != nil {
			return fault.New(fault.FileAccess, "", "the configuration cannot be written: %w", err)
		}
		a.Done("%s is set. It takes effect when aergo serve restarts.", name)
		return nil
	}
	return fault.New(fault.InvalidArgument, suggest.JoinHints(suggest.DidYouMean(c.Args().First(), names), "aergo config"), "there is no setting %q", c.Args().First())
}
