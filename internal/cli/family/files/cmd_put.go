package files

import (
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/portable"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

func PutCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "put", Usage: "store files in the ledger", ArgsUsage: "FILE… PATH", Category: "files",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "recursive", Aliases: []string{"r"}, Usage: "store folders recursively"},
			&ucli.BoolFlag{Name: "regular-only", Usage: "leave out symbolic links, devices and pipes, which cannot be stored"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "write to branch `B`, not the current one"},
		},
		Action:       a.Action(runPut),
		TakesMessage: true,
		Rights: func(c *ucli.Context) forward.Rights {
			rights := forward.Rights{HidesArguments: true, Trees: map[string]forward.Access{}}
			for _, source := range c.Args().Slice()[:c.NArg()-1] { // the last argument is a path in the ledger
				rights.Trees[source] = forward.Read
			}
			return rights
		},
		Description: `PATH is the file's path in the ledger, and begins with /. If PATH ends in /, or you give several
files, PATH is a folder. Write - for standard input. Each file is one signed call, so branch, merge,
blame, log and revert work on files too.

aergo put stores only content that the ledger lacks. To resume, repeat the command.`,
	}
}

func runPut(a *command.Context, c *ucli.Context) error {
	from, to := c.Args().Slice()[:c.NArg()-1], portable.Path(c.Args().Get(c.NArg()-1))
	if !strings.HasPrefix(to, "/") {
		return fault.New(fault.InvalidArgument, "aergo put "+human.ShellWord(from[0])+" /"+path.Base(filepath.ToSlash(from[0])), "%q is not a path in the ledger, because it does not begin with /", to)
	}
	list, total, err := putSources(a, from, to)
	if err != nil {
		return err
	}
	r, key, err := a.OpenSigning()
	if err != nil {
		return err
	}
	r, err = sending.Sending(a, r).AsOneChange(a.Ctx)
	if err != nil {
		return err
	}
	branch := c.String("branch")
	if err := aergofs.Start(a.Ctx, r, key, branch); err != nil {
		return err
	}
	was := map[string]aergofs.File{}
	if len(list) > 1 {
		present, err := aergofs.Below(a.Ctx, r, branch, to)
		if err != nil {
			return err
		}
		for _, f := range present {
			was[f.Path] = f
		}
	} else if f, err := aergofs.Find(a.Ctx, r, branch, list[0].Path); err == nil {
		was[f.Path] = f
	} else if !fault.Is(err, fault.NoSuchPath) {
		return err
	}
	stored, err := contents.Store(a, r, list, total)
	if err != nil {
		return err
	}
	changed := slices.DeleteFunc(stored, func(f aergofs.File) bool { return f.Name == was[f.Path].Name })
	return writeFiles(a, r, key, branch, "put", changed, len(stored)-len(changed), func(f aergofs.File) (*repo.Call, error) { return aergofs.Put(r, branch, f, was[f.Path]) })
}

// leaveOut fails unless the user has asked to store only regular files.
func leaveOut(a *command.Context, file, kind string) error {
	if !a.Flags.Bool("regular-only") {
		return fault.New(fault.WouldBeIncomplete, "To store the other files, add --regular-only.", "nothing was stored, because %s is %s", file, kind)
	}
	a.Note("%s is left out, because it is %s.", file, kind)
	return nil
}

// putSources finds the files that the command line names, and their size together.
func putSources(a *command.Context, from []string, to string) (list []contents.Local, total int64, err error) {
	folder := strings.HasSuffix(to, "/") || len(from) > 1
	to = strings.TrimRight(to, "/")
	var walk func(file, to string, given bool) error
	walk = func(file, to string, given bool) error {
		info, err := a.Disk.Stat(file)
		if err != nil {
			return fault.New(fault.FileAccess, "", "%s cannot be read: %w", file, err)
		}
		switch {
		case info.Mode().IsRegular():
			list, total = append(list, contents.Local{From: file, Path: portable.Path(to)}), total+info.Size()
			return nil
		case !info.IsDir():
			return leaveOut(a, file, "not a regular file")
		case !a.Flags.Bool("recursive"):
			return fault.New(fault.InvalidArgument, "aergo put -r "+human.ShellWord(from[0])+" "+human.ShellWord(to), "%s is a folder", file)
		}
		entries, err := a.Disk.ReadDir(file)
		if err != nil {
			return fault.New(fault.FileAccess, "", "%s cannot be read: %w", file, err)
		}
		for _, e := range entries {
			if given && e.Name() == ".aergo" { // the ledger itself
				continue
			}
			if e.Type() == fs.ModeSymlink || e.Type() == fs.ModeIrregular { // a link, or a junction of Windows, may lead out of the folder, in a circle or nowhere
				if err := leaveOut(a, filepath.Join(file, e.Name()), "a symbolic link"); err != nil {
					return err
				}
				continue
			}
			if err := walk(filepath.Join(file, e.Name()), to+"/"+e.Name(), false); err != nil {
				return err
			}
		}
		return nil
	}
	for _, f := range from {
		if f == "-" && len(from) == 1 && !folder {
			return []contents.Local{{From: f, Path: to}}, 0, nil
		}
		at := to
		if info, err := a.Disk.Stat(a.Path(f)); folder && (err != nil || !info.IsDir() || len(from) > 1) {
			at += "/" + filepath.Base(a.Path(f))
		}
		if err := walk(a.Path(f), at, true); err != nil {
			return nil, 0, err
		}
	}
	if len(list) == 0 {
		return nil, 0, fault.New(fault.AlreadyExists, "", "there is no file in %s", strings.Join(from, ", "))
	}
	return list, total, nil
}
