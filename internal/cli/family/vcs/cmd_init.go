package vcs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

type initJSON struct {
	Dir     string `json:"dir"`
	Ledger  string `json:"ledger"`
	Owner   string `json:"owner"`
	Key     string `json:"key"`
	NewKey  bool   `json:"new_key"`
	Branch  string `json:"branch"`
	Private bool   `json:"private"`

	Origin *jsonview.Copied `json:"origin,omitempty"`
}

func InitCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "init", Usage: "create a ledger", ArgsUsage: "[NAME]", Category: "start",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "origin", Usage: "create a private branch of the ledger in `PATH[:REV]`"},
			&ucli.Uint64Flag{Name: "threshold", Usage: "once there are `N` admins, require N signatures for each multi-admin operation", Value: 1},
			&ucli.StringFlag{Name: "store", Usage: "also keep the ledger in the store at `ADDRESS`: s3://BUCKET/NAME, or a folder"},
			&ucli.StringFlag{Name: "ledger", Usage: "with --origin: check that the origin is ledger `ID`"},
			&ucli.BoolFlag{Name: "final", Usage: "with --origin: a quorum of validators must have signed the block"},
		},
		Action:   a.Action(runInit),
		Everyday: 1, Completes: cmdline.Folders, RunsLocally: cmdline.Always,
		Description: `Creates an empty, private ledger in the new folder NAME, or in the current folder. Your key, created
if necessary, owns the ledger.

--origin PATH[:REV] creates a private branch: a separate ledger forked from block REV (default:
main) of the ledger in PATH. That origin ledger is verified and stays unchanged. You keep your
account and its rights in the contracts. aergo give sends your calls back to the origin.`,
	}
}

func runInit(a *command.Context, c *ucli.Context) error {
	threshold := c.Uint64("threshold")
	if threshold == 0 || threshold > dd.MaxThreshold {
		return fault.New(fault.InvalidFlagValue, "aergo init NAME --threshold 2", "--threshold is %d, but it must be from 1 to %d", threshold, dd.MaxThreshold)
	}
	o := repo.Options{Threshold: threshold}
	if c.Bool("final") && !c.IsSet("origin") {
		return fault.New(fault.InvalidArgument, "aergo init NAME --origin PATH --final", "--final needs --origin")
	}
	given := cmp.Or(c.Args().First(), ".")
	dir, err := filepath.Abs(a.Path(given))
	if err != nil {
		return fmt.Errorf("finding the folder %s: %w", given, err)
	}
	name := a.ChosenKey()
	path, err := a.KeyFiles().File(name)
	if err != nil {
		return err
	}
	made := false
	_, noPublic := keyring.ReadPublic(path) // a hardware key may have only its .pub file
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) && noPublic != nil && !strings.HasPrefix(name, keyring.AgentPrefix) && !strings.ContainsAny(name, `/\`) {
		if _, err := os.Stat(filepath.Join(dir, ".aergo")); err == nil {
			return fault.New(fault.AlreadyExists, "aergo -C "+human.ShellWord(given)+" status", "%s holds a ledger already", dir)
		}
		if err := keyring.CheckName(name); err != nil {
			return err
		}
		if _, err := a.KeyFiles().Create(name, nil); err != nil {
			return err
		}
		made = true
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	var r *repo.Repository
	var taken *repo.Copied
	if c.IsSet("origin") {
		r, taken, err = initPrivate(a, c, dir, key, o)
	} else if c.IsSet("ledger") {
		return fault.New(fault.InvalidArgument, "aergo init NAME --origin PATH --ledger ID", "--ledger works only with --origin")
	} else {
		r, err = repo.Init(dir, key, o)
	}
	if err != nil {
		return err
	}
	a.Repo = r
	if err := a.RecordKey(dir); err != nil {
		return err
	}
	kept := ""
	if c.IsSet("store") {
		if err := r.Close(); err != nil {
			return err
		}
		a.Repo = nil
		if kept, err = places.Attach(a, dir, c.String("store"), false, nil); err != nil {
			return err
		}
		r = a.Repo
	}
	if a.JSON {
		return a.Emit(initJSON{dir, jsonview.ID(r.Ledger().ID()), string(r.Ledger().Owner()), name, made, r.Ledger().Current(), true, jsonview.CopiedOf(taken)})
	}
	if made {
		a.Done("Key %s made, account %s", name, a.Account())
		a.Say("  %s, not encrypted. For an encrypted key: aergo key new NAME --passphrase", path)
	} else {
		a.Done("Key %s, account %s", name, a.Account())
	}
	if taken != nil {
		sayTaken(a, *taken, filepath.Base(dir), c.IsSet("ledger"))
		if given != "." {
			a.Next("cd %s && aergo status", human.ShellWord(given))
		}
		return nil
	}
	a.Done("Empty private ledger %s, branch %s.  id %s", filepath.Base(dir), r.Ledger().Current(), jsonview.ID(r.Ledger().ID()))
	if kept != "" {
		a.Done("The ledger is kept in %s, too.", kept)
	}
	if threshold > 1 {
		a.Say("  Once there are %d admins, each multi-admin operation needs that many signatures. To add an admin: aergo grant admin --to WHO", threshold)
	}
	if given == "." {
		a.Next("aergo contract new NAME · aergo deploy FILE.sql")
	} else {
		a.Next("cd %s && aergo contract new NAME · aergo deploy FILE.sql", human.ShellWord(given))
	}
	return nil
}
