package cli

import (
	"cmp"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/portable"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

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
		a.Done("%s %s, %s%s", human.Clean(sum.Files[0].Path), done, render.FileSize(sum.Files[0].Size), where)
	case n+same == 0:
	case same == 0:
		a.Done("%s %s%s", human.Plural(n, "file"), done, where)
	case n == 0:
		a.Done("Nothing to do: the ledger already has the same contents.")
	default:
		a.Done("%s %s, %d had the same version already%s", human.Plural(n, "file"), done, same, where)
	}
	if first == nil && last.Block.IsZero() && len(sum.Files) > 0 {
		a.nextPush()
	}
	return first
}

// fileArgument stores a local file that is passed to an action, and returns the argument's value. text may already be such a
// value.
func fileArgument(a *app, r *repo.Repository, text string) (string, error) {
	if _, ok := sqlcontract.ParseFile(text); ok || text == "" {
		return text, nil
	}
	if r == nil {
		return "", fault.New(fault.InvalidArgument, "Call the action on the server's pages, or with the Python or JavaScript client.", "--server cannot upload the file %s", text)
	}
	info, err := a.disk.Stat(a.path(text))
	if err != nil {
		return "", fault.New(fault.FileAccess, "Write the path of a file on this machine, or the value that a query shows for a file in the ledger.", "%s cannot be read: %w", text, err)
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
	if a.forwarded != nil {
		return a.disk.AskListed(file) // the user's process runs this check
	}
	if !filepath.IsLocal(file) {
		return fault.New(fault.InvalidArgument, "Run the command in a folder above the files, and write their paths from there.", "a batch can name only files in this folder and below it, not %s", file)
	}
	at := ""
	keys, _ := a.keyFiles().Folder() // its name has no dot on Windows and macOS
	for name := range strings.SplitSeq(filepath.FromSlash(file), string(filepath.Separator)) {
		at = filepath.Join(at, name)
		info, err := a.disk.Lstat(a.path(at))
		if a.disk.Same(filepath.Dir(a.path(at)), keys) {
			return fault.New(fault.InvalidArgument, "Run the command in another folder.", "a batch must not name a key file, and %s is in the key folder", at)
		}
		if long, err := filepath.EvalSymlinks(a.absolutePath(at)); err == nil && !strings.HasPrefix(name, ".") {
			name = filepath.Base(long) // Windows has a second name for .ssh, such as SSH~1
		}
		if name != "." && strings.HasPrefix(name, ".") || err == nil && !info.IsDir() && !info.Mode().IsRegular() {
			return fault.New(fault.InvalidArgument, "If others may read the file, copy it into this folder.", "a batch must not name a hidden file or a symbolic link, and %s is one", at)
		}
	}
	return nil
}

// jsonArguments reads the arguments of a call, and stores the files whose paths they have.
func jsonArguments(a *app, r *repo.Repository, action *sqlcontract.Action, raw json.RawMessage, batch bool) (map[string]any, error) {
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
		file, err := fileArgument(a, r, text)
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
	given = portable.Path(given)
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

// openFile opens the contents of a file. If this copy lacks them, it fetches them from their keepers or from the origin.
func (a *app) openFile(r *repo.Repository, f aergofs.File) (*files.File, error) {
	in, missing := aergofs.Open(r, f)
	if !fault.Is(missing, fault.FileIncomplete) {
		return in, missing
	}
	isFetched, err := a.fetchSpreadFile(r, f.Name)
	if err != nil {
		return nil, err
	}
	if isFetched {
		return aergofs.Open(r, f)
	}
	given, err := a.remoteOr("")
	if err != nil {
		return nil, missing
	}
	key, err := a.reader()
	if err != nil {
		return nil, err
	}
	from, _, _, err := a.source(given, key)
	if err != nil {
		return nil, err
	}
	defer from.Close()
	if err := r.FetchFile(a.ctx, from, f.Name); err != nil {
		return nil, err
	}
	return aergofs.Open(r, f)
}

// filesComing shows the progress of a file download. It shows nothing until the first bytes arrive.
func (a *app) filesComing() (came func(bytes int), end func()) {
	var bar *render.ProgressBar
	done := 0
	came = func(n int) {
		if bar == nil {
			bar = a.Progress("KB of files", -1)
		}
		done += n
		bar.Set(done>>10, -1)
	}
	return came, func() {
		if bar != nil {
			bar.End()
		}
	}
}

// local is a file of the user, with its path in the ledger.
type local struct{ from, path string }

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
