package vcs

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/repo"
)

// configCareful is aergo config for merge.careful.
func configCareful(a *command.Context, c *ucli.Context) error {
	r, err := a.Open()
	if err != nil {
		return err
	}
	if c.NArg() > 1 {
		return setCareful(a, r, c.Args().Get(1))
	}

	takesSource, err := r.TakesSource()
	if err != nil {
		return err
	}
	a.Say("%t", !takesSource)
	return a.Document(map[string]bool{sending.CarefulSetting: !takesSource})
}

// setCareful changes the setting. The empty value restores the default.
func setCareful(a *command.Context, r *repo.Repository, value string) error {
	const name = sending.CarefulSetting
	if value != "true" && value != "false" && value != "" {
		return fault.New(fault.InvalidArgument, "aergo config "+name+" true", "%s is true or false, and cannot be %q", name, value)
	}
	takesSource := value == "false"
	if err := r.SetTakesSource(takesSource); err != nil {
		return err
	}

	if takesSource {
		a.Done("Your commands in this replica now answer each conflict as aergo resolve --theirs does, unless you add --careful.")
	} else {
		a.Done("Each conflict in this replica now waits for aergo resolve.")
	}
	return a.Document(map[string]bool{name: !takesSource})
}
