package cli

import (
	"bytes"
	"cmp"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"
	"golang.org/x/text/unicode/norm"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (a *app) putCommand() *ucli.Command {
	return &ucli.Command{
		Name: "put", Usage: "store files in the ledger", ArgsUsage: "FILE… PATH", Category: "files",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "recursive", Aliases: []string{"r"}, Usage: "take folders with all that is in them"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "write to branch `B`, not the current one"},
		},
		Action: a.putFiles,
	}
}

func (a *app) lsCommand() *ucli.Command {
	return &ucli.Command{Name: "ls", Usage: "list files of the ledger", ArgsUsage: "[PATH[@REV]]", Category: "files", Action: a.inRepo(a.ls)}
}

func (a *app) getCommand() *ucli.Command {
	return &ucli.Command{
		Name: "get", Usage: "copy a file out of the ledger", ArgsUsage: "PATH[@REV] [FILE]", Category: "files",
		Flags:  []ucli.Flag{&ucli.BoolFlag{Name: "recursive", Aliases: []string{"r"}, Usage: "copy a folder with all that is in it"}},
		Action: a.inRepo(a.get),
	}
}

func (a *app) catCommand() *ucli.Command {
	return &ucli.Command{Name: "cat", Usage: "print a file of the ledger", ArgsUsage: "PATH[@REV]", Category: "files", Action: a.inRepo(a.cat)}
}

func (a *app) rmCommand() *ucli.Command {
	return &ucli.Command{
		Name: "rm", Usage: "remove files from a branch; earlier blocks keep them", ArgsUsage: "PATH…", Category: "files",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "recursive", Aliases: []string{"r"}, Usage: "remove folders with all that is in them"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "remove from branch `B`, not the current one"},
		},
		Action: a.rm,
	}
}

type fileJSON struct {
	Path string `json:"path"`
	Hash string `json:"hash"`
	Size int64  `json:"size"`
}

func fileOf(f aergofs.File) fileJSON { return fileJSON{f.Path, f.Name.String(), f.Size} }

type writtenJSON struct {
	Files   []fileJSON `json:"files"`   // files that a call has changed
	Same    int        `json:"same"`    // files that had this version already
	Refused int        `json:"refused"` // files whose call was refused
	Block   string     `json:"block"`   // the last one; "" if another machine makes the blocks
}

// local is a file of the user, with its path in the ledger.
type local struct{ from, path string }

// onePath writes a path as the ledger has it. macOS writes é as e and an accent, and others as one letter.
func onePath(path string) string {
	if !strings.HasPrefix(path, "/") {
		return path // the key in a cell is not ours to change
	}
	return norm.NFC.String(path)
}

func (a *app) putFiles(c *ucli.Context) error {
	from, to := c.Args().Slice()[:c.NArg()-1], onePath(c.Args().Get(c.NArg()-1))
	if !strings.HasPrefix(to, "/") {
		return fault.New(fault.InvalidArgument, "aergo put "+human.ShellWord(from[0])+" /"+path.Base(filepath.ToSlash(from[0])), "%q is not a path in the ledger, because it does not begin with /", to)
	}
	list, total, err := a.sources(from, to)
	if err != nil {
		return err
	}
	r, key, err := a.openSigning()
	if err != nil {
		return err
	}
	if a.pushes() {
		r = r.Ahead()
	}
	branch := c.String("branch")
	if err := aergofs.Start(a.ctx, r, key, branch); err != nil {
		return err
	}
	was := map[string]aergofs.File{}
	if len(list) > 1 {
		present, err := aergofs.Below(a.ctx, r, branch, to)
		if err != nil {
			return err
		}
		for _, f := range present {
			was[f.Path] = f
		}
	} else if f, err := aergofs.Find(a.ctx, r, branch, list[0].path); err == nil {
		was[f.Path] = f
	} else if !fault.Is(err, fault.NoSuchPath) {
		return err
	}
	stored, err := a.store(r, list, total)
	if err != nil {
		return err
	}
	changed := slices.DeleteFunc(stored, func(f aergofs.File) bool { return f.Name == was[f.Path].Name })
	return a.writeFiles(r, key, branch, "put", changed, len(stored)-len(changed), func(f aergofs.File) (*repo.Call, error) { return aergofs.Put(r, branch, f, was[f.Path]) })
}

// sources finds the files that the command line names, and their size together.
func (a *app) sources(from []string, to string) (list []local, total int64, err error) {
	folder := strings.HasSuffix(to, "/") || len(from) > 1
	to = strings.TrimRight(to, "/")
	var walk func(file, to string, given bool) error
	walk = func(file, to string, given bool) error {
		info, err := a.disk.Stat(file)
		if err != nil {
			return fault.New(fault.FileAccess, "", "%s cannot be read: %w", file, err)
		}
		switch {
		case info.Mode().IsRegular():
			list, total = append(list, local{file, onePath(to)}), total+info.Size()
			return nil
		case !info.IsDir():
			a.Note("%s is left out, because it is no regular file.", file)
			return nil
		case !a.cmd.Bool("recursive"):
			return fault.New(fault.InvalidArgument, "aergo put -r "+human.ShellWord(from[0])+" "+human.ShellWord(to), "%s is a folder", file)
		}
		entries, err := a.disk.ReadDir(file)
		if err != nil {
			return fault.New(fault.FileAccess, "", "%s cannot be read: %w", file, err)
		}
		for _, e := range entries {
			if given && e.Name() == ".aergo" { // the ledger itself
				continue
			}
			if e.Type() == fs.ModeSymlink || e.Type() == fs.ModeIrregular { // a link, or a junction of Windows, may lead out of the folder, in a circle or nowhere
				a.Note("%s is left out, because it is a link.", filepath.Join(file, e.Name()))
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
			return []local{{f, to}}, 0, nil
		}
		at := to
		if info, err := a.disk.Stat(a.path(f)); folder && (err != nil || !info.IsDir() || len(from) > 1) {
			at += "/" + filepath.Base(a.path(f))
		}
		if err := walk(a.path(f), at, true); err != nil {
			return nil, 0, err
		}
	}
	if len(list) == 0 {
		return nil, 0, fault.New(fault.AlreadyExists, "", "there is no file in %s", strings.Join(from, ", "))
	}
	return list, total, nil
}

// store copies the contents of files into the repository.
func (a *app) store(r *repo.Repository, list []local, total int64) (stored []aergofs.File, err error) {
	w := r.Files().NewWriter()
	bar := a.Progress("KB", int(total>>10))
	defer bar.End()
	done := int64(0)
	for _, l := range list {
		in := io.NopCloser(a.stdin)
		if l.from != "-" {
			if in, err = a.disk.Open(l.from); err != nil {
				return nil, fault.New(fault.FileAccess, "", "%s cannot be read: %w", l.from, err)
			}
		}
		info, err := w.Write(readerFunc(func(p []byte) (int, error) {
			if err := a.ctx.Err(); err != nil {
				return 0, err
			}
			n, err := in.Read(p)
			done += int64(n)
			bar.Set(int(done>>10), int(total>>10))
			return n, err
		}))
		_ = in.Close() // it was only read
		if err != nil {
			return nil, fmt.Errorf("%s: %w", l.from, err)
		}
		stored = append(stored, aergofs.File{Path: l.path, Info: info})
	}
	return stored, w.Flush()
}

type readerFunc func(p []byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// writeFiles runs a call for each file, and tells what came of them.
func (a *app) writeFiles(r *repo.Repository, key crypto.Signer, branch, verb string, list []aergofs.File, same int, callFor func(aergofs.File) (*repo.Call, error)) error {
	sum := writtenJSON{Files: []fileJSON{}, Same: same}
	var first error
	var last repo.Result
	if len(list) > 0 {
		w, err := r.NewWriter(key, branch, 0, func(i int, res repo.Result, err error) {
			if err != nil {
				if sum.Refused++; first == nil {
					first = fmt.Errorf("%s: %w", list[i].Path, err)
				}
				return
			}
			last, sum.Files = res, append(sum.Files, fileOf(list[i]))
		})
		if err != nil {
			return a.askProducer(err, "call aergofs."+verb+" …")
		}
		for i := 0; i < len(list) && err == nil; i++ {
			var call *repo.Call
			if call, err = callFor(list[i]); err == nil {
				err = w.Add(a.ctx, i, *call)
			}
		}
		if err := cmp.Or(err, w.Close(a.ctx)); err != nil {
			return err
		}
	}
	if !last.Block.IsZero() {
		sum.Block = last.Block.String()
	}
	if a.JSON {
		return errors.Join(a.emit(sum), first)
	}
	done, where := map[string]string{"put": "stored", "remove": "removed"}[verb], ""
	if len(sum.Files) > 0 {
		where = "  " + ranIn(last) + a.onBranch(last.Branch)
	}
	switch n := len(sum.Files); {
	case n == 1 && same+sum.Refused == 0:
		a.Done("%s %s, %s%s", human.Clean(sum.Files[0].Path), done, fileSize(sum.Files[0].Size), where)
	case n+same == 0:
	case same == 0:
		a.Done("%s %s%s", human.Plural(n, "file"), done, where)
	case n == 0:
		a.Done("Nothing to do: the ledger has the same.")
	default:
		a.Done("%s %s, %d had the same version already%s", human.Plural(n, "file"), done, same, where)
	}
	if first == nil && last.Block.IsZero() && len(sum.Files) > 0 {
		a.nextPush()
	}
	return first
}

// fileSize writes the size of a file for people.
func fileSize(n int64) string {
	switch {
	case n >= 10<<30:
		return fmt.Sprintf("%d GB", n>>30)
	case n >= 10<<20:
		return fmt.Sprintf("%d MB", n>>20)
	case n >= 10<<10:
		return fmt.Sprintf("%d KB", n>>10)
	}
	return human.Plural(int(n), "byte")
}

// fileArgument stores a local file that is passed to an action, and returns the argument's value. text may already be such a
// value.
func (a *app) fileArgument(r *repo.Repository, text string) (string, error) {
	if _, ok := sqlcontract.ParseFile(text); ok || text == "" {
		return text, nil
	}
	info, err := a.disk.Stat(a.path(text))
	if err != nil {
		return "", fault.New(fault.FileAccess, "Write the path of a file on this machine, or the text that a query shows of a file in the ledger.", "%s cannot be read: %w", text, err)
	}
	stored, err := a.store(r, []local{{from: a.path(text)}}, info.Size())
	if err != nil {
		return "", err
	}
	f := sqlcontract.File{Size: stored[0].Size, Name: stored[0].Name, Type: strings.ToLower(strings.TrimPrefix(path.Ext(text), "."))}
	if _, ok := sqlcontract.ParseFile(f.String()); !ok {
		f.Type = "" // the extension is not a valid type
	}
	return f.String(), nil
}

// inSight fails unless a path leads to a file that the user sees in his folder or below it. Others may have written a batch, and
// must not get keys or other files of this machine.
func (a *app) inSight(file string) error {
	if !filepath.IsLocal(file) {
		return fault.New(fault.InvalidArgument, "Run the command in a folder above the files, and write their paths from there.", "a batch can name only files in this folder and below it, not %s", file)
	}
	at := ""
	keys, _ := a.keyFiles().Folder() // its name has no dot on Windows and macOS
	for name := range strings.SplitSeq(filepath.FromSlash(file), string(filepath.Separator)) {
		at = filepath.Join(at, name)
		info, err := a.disk.Lstat(a.path(at))
		if a.disk.Same(filepath.Dir(a.path(at)), keys) {
			return fault.New(fault.InvalidArgument, "Run the command in another folder.", "a batch can name no key, and %s is in the folder of keys", at)
		}
		if long, err := filepath.EvalSymlinks(a.absolutePath(at)); err == nil && !strings.HasPrefix(name, ".") {
			name = filepath.Base(long) // Windows has a second name for .ssh, such as SSH~1
		}
		if name != "." && strings.HasPrefix(name, ".") || err == nil && !info.IsDir() && !info.Mode().IsRegular() {
			return fault.New(fault.InvalidArgument, "If others may read the file, copy it into this folder.", "a batch can name no hidden file and no link, and %s is one", at)
		}
	}
	return nil
}

// jsonArguments reads the arguments of a call, and stores the files whose paths they have.
func (a *app) jsonArguments(r *repo.Repository, action *sqlcontract.Action, raw json.RawMessage, batch bool) (map[string]any, error) {
	var given map[string]json.RawMessage
	for _, p := range action.Params {
		if p.Type != sqlcontract.FileType || given == nil && json.Unmarshal(raw, &given) != nil {
			continue // JSONArgs says what is wrong
		}
		var text string
		if json.Unmarshal(given[p.Name], &text) != nil || text == "" {
			continue
		}
		if _, is := sqlcontract.ParseFile(text); batch && !is {
			if err := a.inSight(text); err != nil {
				return nil, err
			}
		}
		file, err := a.fileArgument(r, text)
		if err == nil {
			given[p.Name], err = json.Marshal(file)
		}
		if err == nil {
			raw, err = json.Marshal(given)
		}
		if err != nil {
			return nil, err
		}
	}
	return action.JSONArgs(raw)
}

// atRevision splits PATH@REV. A path that contains an @ is not split if the current branch has such a file.
func (a *app) atRevision(r *repo.Repository, given string) (at *repo.Repository, rev, path string, err error) {
	given = onePath(given)
	path = given
	if i := strings.LastIndexByte(given, '@'); i > 0 {
		if _, err := aergofs.Find(a.ctx, r, "", given); fault.Is(err, fault.NoSuchPath) {
			path, rev = given[:i], given[i+1:]
			if strings.HasSuffix(path, "@") { // a time, such as @2026-11-01
				path, rev = path[:len(path)-1], "@"+rev
			}
		} else if err != nil {
			return r, "", "", err
		}
	}
	if !strings.HasPrefix(path, "/") && !strings.Contains(path, "[") {
		return r, "", "", fault.New(fault.InvalidArgument, "aergo ls /", "%q is neither a path in the ledger, which begins with /, nor a cell such as shop.deal[7].paper", path)
	}
	return a.ahead(r, rev), rev, path, nil
}

func (a *app) ls(c *ucli.Context, r *repo.Repository) error {
	given := cmp.Or(c.Args().First(), "/")
	r, rev, folder, err := a.atRevision(r, given)
	if err != nil {
		return err
	}
	if a.JSON {
		return a.lsJSON(r, rev, folder)
	}
	list, folders, err := aergofs.Folder(a.ctx, r, rev, folder)
	if err != nil {
		return err
	}
	lines := slicesx.Map(folders, func(name string) []string { return []string{human.Clean(name) + "/"} })
	if len(lines)+len(list) == 0 && strings.Trim(folder, "/") != "" {
		one, err := aergofs.Find(a.ctx, r, rev, folder)
		if err != nil {
			return err
		}
		list = append(list, one)
	}
	for _, f := range list {
		lines = append(lines, []string{human.Clean(path.Base(f.Path)), fileSize(f.Size)})
	}
	if len(lines) == 0 {
		a.Say("There are no files. To store one: aergo put FILE /PATH")
	}
	a.Columns(lines)
	return nil
}

// lsJSON prints all files below a folder.
func (a *app) lsJSON(r *repo.Repository, rev, folder string) error {
	list, err := aergofs.Below(a.ctx, r, rev, folder)
	if err != nil {
		return err
	}
	return a.emit(slicesx.Map(list, fileOf))
}

func (a *app) rm(c *ucli.Context) error {
	r, key, err := a.openSigning()
	if err != nil {
		return err
	}
	if a.pushes() {
		r = r.Ahead()
	}
	branch := c.String("branch")
	var list []aergofs.File
	listed := map[string]bool{}
	for _, path := range c.Args().Slice() {
		if path = onePath(path); !strings.HasPrefix(path, "/") {
			return fault.New(fault.InvalidArgument, "aergo ls /", "%q is not a path in the ledger, because it does not begin with /", path)
		}
		f, err := aergofs.Find(a.ctx, r, branch, path)
		found := []aergofs.File{f}
		if fault.Is(err, fault.NoSuchPath) {
			below, e := aergofs.Below(a.ctx, r, branch, path)
			if e != nil {
				return e
			}
			if len(below) > 0 && !c.Bool("recursive") {
				return fault.New(fault.InvalidArgument, "aergo rm -r "+human.ShellWord(path), "%s is a folder", human.Clean(path))
			}
			if found = below; len(below) > 0 {
				err = nil
			}
		}
		if err != nil {
			return err
		}
		for _, f := range found {
			if !listed[f.Path] {
				list, listed[f.Path] = append(list, f), true
			}
		}
	}
	return a.writeFiles(r, key, branch, "remove", list, 0, func(f aergofs.File) (*repo.Call, error) { return new(aergofs.Remove(branch, f)), nil })
}

// diffFiles prints the files among changed rows.
func (a *app) diffFiles(rows []ledger.RowDiff) {
	var lines [][]string
	size := func(row []any) string {
		if len(row) > 1 {
			version, _ := row[1].(string)
			if f, ok := sqlcontract.ParseFile(version); ok {
				return fileSize(f.Size)
			}
		}
		return "?"
	}
	for _, d := range rows {
		mark, text := "~", size(d.Old)+" → "+size(d.New)
		if d.Old == nil {
			mark, text = "+", size(d.New)
		} else if d.New == nil {
			mark, text = "-", size(d.Old)
		}
		lines = append(lines, []string{mark + " " + human.Cell(d.Key[0]), text})
	}
	a.Columns(lines)
}

// eraseFiles deletes the bytes of files in all copies.
func (a *app) eraseFiles(c *ucli.Context, r *repo.Repository, reason dd.Reason) error {
	var names []objectstore.Hash
	list := []fileJSON{}
	for _, given := range c.Args().Slice() {
		_, rev, path, err := a.atRevision(r, given)
		if err != nil {
			return err
		}
		f, err := aergofs.Find(a.ctx, r, rev, path)
		if err != nil {
			return err
		}
		if !slices.Contains(names, f.Name) {
			names, list = append(names, f.Name), append(list, fileOf(f))
		}
		a.Say("%s: its bytes go, at every path that has the same. The row, its hash and all proofs stay.", human.Clean(given))
	}
	slices.SortFunc(names, func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) })
	if !c.Bool("dry-run") {
		if done, err := a.change(r, dd.Erase{Reason: reason, Files: names}); done || err != nil {
			return err
		}
	}
	if a.JSON {
		return a.emit(list)
	}
	a.Note("Other versions of the file stay: aergo erase PATH@REV. Whoever has the same file can check it by the hash.")
	if !c.Bool("dry-run") {
		a.Done("Erased here. Other copies erase it when they fetch the directory.")
	}
	return nil
}
