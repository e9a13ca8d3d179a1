package contents

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/portable"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/repo"
)

// InSight fails unless a path leads to a file that the user sees in their folder or below it. Others may have written a batch, and
// must not get keys or other files of this machine.
func InSight(a *command.Context, file string) error {
	if a.Forwarded != nil {
		return a.Disk.AskListed(file) // the user's process runs this check
	}
	if !filepath.IsLocal(file) {
		return fault.New(fault.InvalidArgument, "Run the command in a folder above the files, and write their paths from there.", "a batch can name only files in this folder and below it, not %s", file)
	}
	at := ""
	keys, _ := a.KeyFiles().Folder() // its name has no dot on Windows and macOS
	for name := range strings.SplitSeq(filepath.FromSlash(file), string(filepath.Separator)) {
		at = filepath.Join(at, name)
		info, err := a.Disk.Lstat(a.Path(at))
		if a.Disk.Same(filepath.Dir(a.Path(at)), keys) {
			return fault.New(fault.InvalidArgument, "Run the command in another folder.", "a batch must not name a key file, and %s is in the key folder", at)
		}
		if long, err := filepath.EvalSymlinks(a.AbsolutePath(at)); err == nil && !strings.HasPrefix(name, ".") {
			name = filepath.Base(long) // Windows has a second name for .ssh, such as SSH~1
		}
		if name != "." && strings.HasPrefix(name, ".") || err == nil && !info.IsDir() && !info.Mode().IsRegular() {
			return fault.New(fault.InvalidArgument, "If others may read the file, copy it into this folder.", "a batch must not name a hidden file or a symbolic link, and %s is one", at)
		}
	}
	return nil
}

// AtRevision splits PATH@REV. A path that contains an @ is not split if the current branch has such a file.
func AtRevision(a *command.Context, r *repo.Repository, given string) (at *repo.Repository, rev, path string, err error) {
	given = portable.Path(given)
	path = given
	if i := strings.LastIndexByte(given, '@'); i > 0 {
		if _, err := aergofs.Find(a.Ctx, r, "", given); fault.Is(err, fault.NoSuchPath) {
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
	return sending.Ahead(a, r, rev), rev, path, nil
}

// OpenFile opens the contents of a file. If this copy lacks them, it fetches them from their keepers or from the origin.
func OpenFile(a *command.Context, r *repo.Repository, f aergofs.File) (*files.File, error) {
	in, missing := aergofs.Open(r, f)
	if !fault.Is(missing, fault.FileIncomplete) {
		return in, missing
	}
	isFetched, err := fetchSpreadFile(a, r, f.Name)
	if err != nil {
		return nil, err
	}
	if isFetched {
		return aergofs.Open(r, f)
	}
	given, err := places.RemoteOr(a, "")
	if err != nil {
		return nil, missing
	}
	key, err := a.Reader()
	if err != nil {
		return nil, err
	}
	from, _, _, err := places.Source(a, given, key)
	if err != nil {
		return nil, err
	}
	defer from.Close()
	if err := r.FetchFile(a.Ctx, from, f.Name); err != nil {
		return nil, err
	}
	return aergofs.Open(r, f)
}

// FilesComing shows the progress of a file download. It shows nothing until the first bytes arrive.
func FilesComing(a *command.Context) (came func(bytes int), end func()) {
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

// Local is a file of the user, with its path in the ledger.
type Local struct{ From, Path string }

// Store copies the contents of files into the repository.
func Store(a *command.Context, r *repo.Repository, list []Local, total int64) (stored []aergofs.File, err error) {
	w := r.Files().NewWriter()
	bar := a.Progress("KB", int(total>>10))
	defer bar.End()
	done := int64(0)
	for _, l := range list {
		in := io.NopCloser(a.Stdin)
		if l.From != "-" {
			if in, err = a.Disk.Open(l.From); err != nil {
				return nil, fault.New(fault.FileAccess, "", "%s cannot be read: %w", l.From, err)
			}
		}
		info, err := w.Write(readerFunc(func(p []byte) (int, error) {
			if err := a.Ctx.Err(); err != nil {
				return 0, err
			}
			n, err := in.Read(p)
			done += int64(n)
			bar.Set(int(done>>10), int(total>>10))
			return n, err
		}))
		_ = in.Close() // it was only read
		if err != nil {
			return nil, fmt.Errorf("%s: %w", l.From, err)
		}
		stored = append(stored, aergofs.File{Path: l.Path, Info: info})
	}
	return stored, w.Flush()
}

type readerFunc func(p []byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }
