package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

func GetCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "get", Usage: "copy a file out of the ledger", ArgsUsage: "PATH[@REV] [FILE]", Category: "files",
		Flags:  []ucli.Flag{&ucli.BoolFlag{Name: "recursive", Aliases: []string{"r"}, Usage: "copy a folder recursively"}},
		Action: a.InRepo(runGet),
		Rights: func(c *ucli.Context) forward.Rights {
			rights := places.Connects(c)
			rights.HidesArguments = true
			rights.Trees = map[string]forward.Access{c.Args().Get(1): forward.Create}
			if c.Args().Get(1) == "" {
				rights.NamedAfter = c.Args().First()
			}
			return rights
		},
		Description: `PATH@REV is an earlier version of a file, such as /deals/acme.pdf@main~30. Without FILE, the output
keeps the file's name. Existing files are never overwritten.`,
	}
}

func runGet(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	r, rev, path, err := contents.AtRevision(a, r, c.Args().First())
	if err != nil {
		return err
	}
	f, missing := aergofs.Find(a.Ctx, r, rev, path)
	name := c.Args().Get(1)
	if name == "" {
		if name = filepath.Base(path); name == string(filepath.Separator) || name == "." {
			return fault.New(fault.InvalidArgument, "aergo get -r / DIR", "this path has no name of its own, so the command needs the name of a target folder")
		}
		if f.Type != "" { // a file in a table cell has its own type
			name = name[strings.LastIndexByte(name, '.')+1:] + "." + f.Type
		}
	}
	to, err := a.Output(name)
	if err != nil {
		return err
	}
	if _, err := a.Disk.Lstat(to); err == nil {
		return fault.New(fault.OutputExists, "Name another file: aergo get "+human.ShellWord(c.Args().First())+" FILE", "%s exists already, and is not overwritten", name)
	}
	list, err := []aergofs.File{f}, missing
	if c.Bool("recursive") && fault.Is(err, fault.NoSuchPath) {
		if list, err = aergofs.Below(a.Ctx, r, rev, path); err == nil && len(list) == 0 {
			err = fault.New(fault.NoSuchPath, "", "there is no folder %s", path)
		}
	}
	if err != nil {
		return err
	}
	total := int64(0)
	for _, f := range list {
		total += f.Size
	}
	bar := a.Progress("KB", int(total>>10))
	defer bar.End()
	made, left, next := map[string]bool{}, 0, "An erased file cannot be brought back. The other files are written."
	wrote := func(n int) { bar.Add(n >> 10) }
	if missing == nil {
		err, list = writeFile(a, r, f, to, wrote), nil
	} else {
		err = makeFolders(a, to, to, made)
	}
	if err != nil {
		return err
	}
	for _, f := range list {
		below := filepath.FromSlash(strings.TrimPrefix(f.Path, strings.TrimRight(path, "/")+"/"))
		if !filepath.IsLocal(below) { // somebody may have changed the rules of the contract
			err = fault.New(fault.FileAccess, "", "%s cannot be written as a file on this machine", f.Path)
		} else if err = makeFolders(a, filepath.Dir(filepath.Join(to, below)), to, made); err == nil {
			err = writeFile(a, r, f, filepath.Join(to, below), wrote)
		}
		if fault.Is(err, fault.Erased) || fault.Is(err, fault.FileAccess) && !fault.DiskFull(err) {
			left++
			a.Warn("Left out: %s", human.Clean(fault.Of(err).What))
		} else if err != nil {
			return err
		}
		if fault.Is(err, fault.FileAccess) {
			next = "These files could not be written. To get a file under another name: aergo get PATH FILE"
		}
	}
	if left > 0 {
		return fault.New(fault.FileAccess, next, "%d of %d files are not in %s", left, len(list), name)
	}
	if a.JSON {
		return a.Emit(map[string]any{"file": name, "files": max(1, len(list)), "bytes": total})
	}
	if missing == nil {
		a.Done("%s in %s, %s", human.Clean(path), name, render.FileSize(total))
	} else {
		a.Done("%s in %s, %s", human.Plural(len(list), "file"), name, render.FileSize(total))
	}
	return nil
}

// makeFolders makes a folder and those above it, up to top.
func makeFolders(a *command.Context, dir, top string, made map[string]bool) error {
	if made[dir] {
		return nil
	}
	if dir != top {
		if err := makeFolders(a, filepath.Dir(dir), top, made); err != nil {
			return err
		}
	}
	made[filepath.Clean(dir)] = true // the user may have written top as ./out or out/
	if err := a.Disk.Mkdir(dir, 0o777); err != nil {
		return fault.New(fault.FileAccess, "", "the folder %s cannot be made: %w", dir, err)
	}
	return nil
}

// writeFile copies a file of the ledger to a new local file. If verification fails, it removes the new file.
func writeFile(a *command.Context, r *repo.Repository, f aergofs.File, to string, wrote func(n int)) error {
	in, err := contents.OpenFile(a, r, f)
	if err != nil {
		return err
	}
	out, err := a.Disk.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return fault.New(fault.FileAccess, "", "%s cannot be written: %w", to, err)
	}
	_, err = in.WriteTo(writerFunc(func(p []byte) (int, error) {
		if err := a.Ctx.Err(); err != nil {
			return 0, err
		}
		n, err := out.Write(p)
		wrote(n)
		return n, err
	}))
	if err = errors.Join(err, out.Close()); err != nil {
		_ = a.Disk.RemoveAll(to) // return the first error, not this one
		if _, ok := errors.AsType[*fs.PathError](err); ok {
			err = fault.New(fault.FileAccess, "", "%s cannot be written: %w", to, err)
		}
	}
	return err
}

type writerFunc func(p []byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }
