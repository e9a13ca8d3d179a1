package copycmd

import (
	"cmp"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

// TrackCommand returns aergo track.
func (e Env) TrackCommand() *ucli.Command {
	return &ucli.Command{
		Name: "track", Usage: "keep the SQLite file of an application in the ledger", ArgsUsage: "FILE | --stop NAME", Category: "start", Action: e.writing(e.track),
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "as", Usage: "call the plain database `NAME` (default: the name of the file)"},
			&ucli.BoolFlag{Name: "force", Usage: "if the database exists, make it equal to the file"},
			&ucli.BoolFlag{Name: "stop", Usage: "forget the working copy of a database; the file and the database stay"},
		},
	}
}

type copyJSON struct {
	Database string `json:"database"`
	File     string `json:"file"`
	Tracked  bool   `json:"tracked"`
}

func (e Env) track(c *ucli.Context) error {
	given := c.Args().First()
	if c.Bool("stop") && (c.IsSet("as") || c.IsSet("force")) {
		return fault.New(fault.InvalidArgument, "aergo track --stop NAME", "--stop takes no other flag")
	} else if c.Bool("stop") {
		return e.with(e.Open, func(_ *repo.Repository, s *workingcopy.Set) error { return e.stop(s, given) })
	}
	name := cmp.Or(c.String("as"), strings.TrimSuffix(filepath.Base(given), filepath.Ext(given)))
	return e.with(e.Current, func(r *repo.Repository, s *workingcopy.Set) error {
		if known := s.At(e.Path(given)); known != nil && !c.IsSet("as") {
			name = known.Name
		}
		return e.Extended(func() (any, error) {
			signed := false
			err := s.Track(name, e.Path(given), c.Bool("force"), e.submit(r, &signed))
			if fault.Is(err, fault.InvalidSchema) && !c.IsSet("as") {
				return nil, fault.New(fault.InvalidSchema, "Choose a name: aergo track "+human.ShellWord(given)+" --as NAME", "%w", err)
			} else if err != nil {
				return nil, err
			}
			e.Done("%s is the working copy of the plain database %s.", human.Clean(given), name)
			if e.Next("let the application write it, then: aergo commit -m TEXT"); !signed {
				err = e.Document(unchanged)
			}
			return copyJSON{name, e.Path(given), true}, err
		})
	})
}

func (e Env) stop(s *workingcopy.Set, name string) error {
	c := cmp.Or(s.Named(name), s.At(e.Path(name)))
	if c == nil {
		return fault.New(fault.NoSuchEntry, "To list them: aergo status", "there is no working copy of a database %s", human.Clean(name))
	} else if err := s.Forget(c); err != nil {
		return err
	}
	e.Done("%s is no longer the working copy of %s.", human.Clean(c.Path), c.Name)
	return e.Document(copyJSON{c.Name, c.File(), false})
}
