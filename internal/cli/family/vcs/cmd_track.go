package vcs

import (
	"cmp"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/mergerules"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/workcopy"
)

func TrackCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "track", Usage: "keep a SQLite file, a CSV or TSV file, or a folder of tables in the ledger", ArgsUsage: "FILE | FOLDER | --stop NAME", Category: "start", Action: changingCopyList(a, a.Action(runTrack)),
		Flags: append([]ucli.Flag{
			&ucli.StringFlag{Name: "as", Usage: "call the plain database `NAME` (default: the name of the file)"},
			&ucli.BoolFlag{Name: "force", Usage: "if the database exists, make it equal to the file"},
			&ucli.BoolFlag{Name: "stop", Usage: "forget the working copy of a database; the file and the database stay"},
			&ucli.StringSliceFlag{Name: "primary-key", Usage: "for CSV and TSV: identify a line by `COLS`, separated by commas, or by none; FILE=COLS for one file of a folder"},
			&ucli.BoolFlag{Name: "from-git", Usage: "for CSV and TSV: first commit the versions in the first-parent history of the Git repository around them"},
		}, flags.Text()...),
		TakesMessage: true,
		Description: `Stores any SQLite file as a plain database, and makes the file its working copy. The application
goes on using the file as before. See docs/how-to/track-a-sqlite-file.md.

A CSV or TSV file becomes a table, and comes back exactly as it was written. A folder becomes one
database with a table for each such file in it. To change the key of a tracked file, track it again
with --primary-key. See docs/how-to/track-csv-files.md.`,
	}
}

func runTrack(a *command.Context, c *ucli.Context) error {
	given := c.Args().First()
	if c.Bool("stop") && slices.ContainsFunc([]string{"as", "force", "primary-key", "from-git", "separator", "encoding"}, c.IsSet) {
		return fault.New(fault.InvalidArgument, "aergo track --stop NAME", "--stop takes no other flag")
	} else if c.Bool("stop") {
		return stopTracking(a, given)
	}

	forTables, err := copies.TableOptions(c)
	if err != nil {
		return err
	}
	path, name := workingCopyPath(a, given), c.String("as")
	err = copies.WithWorkingCopies(a, func() (*repo.Repository, error) { return sending.OpenCurrent(a) }, func(_ *repo.Repository, s *workingcopy.Set) error {
		name = cmp.Or(name, s.NameFor(path))
		return nil
	})
	if err != nil {
		return err
	}

	r := a.Repo
	return a.Extended(func() (any, error) {
		_, _, missing := r.Ledger().Contract("", name) // Track reports any other error
		isNew := fault.Is(missing, fault.NotDeployed)

		options := workcopy.TrackOptions{Database: name, Force: c.Bool("force"), Tables: forTables}
		done, err := workcopy.Track(a.Ctx, copies.NewSession(a, r), path, options)
		if fault.Is(err, fault.InvalidSchema) && !c.IsSet("as") {
			return nil, fault.New(fault.InvalidSchema, "Choose a name: aergo track "+human.ShellWord(given)+" --as NAME", "%w", err)
		} else if err != nil {
			return nil, err
		}
		if isNew {
			if err := rights.NoteOwnTables(a, r.Ledger(), name); err != nil {
				return nil, err
			}
		}
		copies.NoteTableFiles(a, done.Notes)
		a.Done("%s is the working copy of the plain database %s.", human.Clean(given), name)
		next := "edit it"
		if workingcopy.KindOf(path) == workingcopy.SQLiteFile {
			database, err := mergerules.Read(a.Ctx, r, "", name)
			if err != nil {
				return nil, err
			}
			noteProposedRules(a, database)
			next = "let the application write it"
		}
		if a.Next("%s, then: aergo commit -m TEXT", next); !done.Changed {
			err = a.Document(unchangedFile)
		}
		return copyJSON{name, path, true}, err
	})
}

// stopTracking forgets a working copy, which an argument names by its database or its file.
func stopTracking(a *command.Context, given string) error {
	var c *workingcopy.Copy
	err := copies.WithWorkingCopies(a, a.Open, func(_ *repo.Repository, s *workingcopy.Set) error {
		if c = cmp.Or(s.Named(given), s.At(workingCopyPath(a, given))); c == nil {
			return workingcopy.NoCopyError(given)
		}
		return nil
	})
	if err != nil {
		return err
	}

	if err := workcopy.Untrack(a.Ctx, copies.NewSession(a, a.Repo), c.Name); err != nil {
		return err
	}
	a.Done("%s is no longer the working copy of %s.", human.Clean(c.Path), c.Name)
	return a.Document(copyJSON{c.Name, c.File(), false})
}
