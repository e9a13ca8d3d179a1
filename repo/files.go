package repo

import (
	"context"
	"crypto"
	_ "embed" // for the contract of files
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/aergosql"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A file of the ledger is a row of aergofs.file, whose bytes lie in the folder .aergo/files. So branches, merges, history and
// rights of files are those of rows. The contract aergofs is deployed with the first file.

//go:embed aergofs.sql
var filesSource string

// File is a file of the ledger.
type File struct {
	Path string // in aergofs.file, such as /2026/acme.pdf, or its cell, such as shop.deal[7].paper
	Type string // of a file in a cell, such as pdf; see sqlcontract.File
	files.Info
}

// Files returns the store of the files' bytes. Write there first, and call Put when Flush has returned.
func (r *Repository) Files() *files.Store { return r.files }

// StartFiles deploys the contract of files on a branch (empty: the current one) that has none. In a view of Ahead, the
// deploy may wait for the producer of the branch.
func (r *Repository) StartFiles(ctx context.Context, key crypto.Signer, branch string) error {
	if has, err := r.hasFiles(ctx, branch); has || err != nil {
		return err
	}
	_, err := r.Deploy(ctx, key, branch, ledger.FilesContract, filesSource)
	if !fault.Is(err, "AG0502") {
		return err
	}
	if r.ahead {
		_, _, err := r.CallAhead(ctx, key, Deploy{Branch: branch, Contract: ledger.FilesContract, Source: filesSource})
		return err
	}
	return fault.New("AG0502", "Ask the producer of the branch to put the first file there.", "the branch has no files yet, and only its producer can store the first file: %w", err)
}

// stored fails with AG0228 if an argument names a file that nobody here has heard of.
func (r *Repository) stored(args map[string]any) error {
	for name, v := range args {
		text, _ := v.(string)
		f, ok := sqlcontract.ParseFile(text)
		if !ok {
			continue
		}
		missing, err := r.files.Lacks(f.Name)
		if err != nil || len(missing) == 0 {
			return err
		}
		if blocks, err := r.ledger.FileBlocks(f.Name); err != nil || len(blocks) > 0 {
			return err
		}
		return fault.New("AG0228", "Give the path of a file on this machine as the argument. The command then stores the file.", "the bytes of argument %s are not here", name)
	}
	return nil
}

// hasFiles tells whether there is a table of files at a revision.
func (r *Repository) hasFiles(ctx context.Context, rev string) (bool, error) {
	rows, err := r.Query(ctx, rev, "SELECT path, version FROM aergofs.file LIMIT 0")
	if fault.Is(err, "AG0203") {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, rows.Close()
}

// PutCall returns the call that gives a path another version, or nil if the path has this one. It fails if the file was
// erased. was is the present version; its name is zero if the path is new.
func (r *Repository) PutCall(branch string, f File, was File) (*Call, error) {
	if f.Name == was.Name {
		return nil, nil
	}
	if erased, err := r.erasedFile(f.Name); err != nil {
		return nil, err
	} else if erased {
		return nil, fault.New("AG0226", "Put another version of the file.", "%s was erased from this ledger, and the same bytes cannot be stored again", f.Path)
	}
	args := map[string]any{"path": f.Path, "version": version(f)}
	if !was.Name.IsZero() {
		args["was"] = version(was)
	}
	return &Call{Contract: ledger.FilesContract, Action: "put", Args: args, Branch: branch}, nil
}

// version writes the column of that name.
func version(f File) string { return sqlcontract.File{Size: f.Size, Name: f.Name}.String() }

// RemoveCall returns the call that removes a file.
func RemoveCall(branch string, f File) Call {
	return Call{Contract: ledger.FilesContract, Action: "remove", Args: map[string]any{"path": f.Path, "was": version(f)}, Branch: branch}
}

// File returns the file at a path, or in a cell of the type FILE: shop.deal[7].paper. It fails with AG0227 if there is none.
func (r *Repository) File(ctx context.Context, rev, path string) (File, error) {
	if !strings.HasPrefix(path, "/") {
		return r.cellFile(ctx, rev, path)
	}
	list, err := r.listFiles(ctx, rev, path, path+"\x01")
	if err == nil && (len(list) == 0 || list[0].Path != path) {
		err = fault.New("AG0227", "", "there is no file %s", path)
	}
	if err != nil {
		return File{}, err
	}
	return list[0], nil
}

func (r *Repository) cellFile(ctx context.Context, rev, path string) (File, error) {
	c, err := ParsePath(path)
	if err != nil {
		return File{}, err
	}
	is, _, err := r.ledger.Contract(rev, c.Contract)
	if err != nil {
		return File{}, err
	}
	t := is.Table(c.Table)
	if t == nil || c.Column == "" {
		return File{}, fault.New("AG0105", "Name the contract, the table, the key and the column: shop.deal[7].paper", "there is no cell %s", path)
	}
	key, err := t.ParseKey(c.Key, true)
	if err != nil {
		return File{}, err
	}
	where := make([]string, len(key))
	for i := range key {
		where[i] = aergosql.Name(t.Columns[t.Key[i]].Name) + " = ?"
	}
	rows, err := r.Query(ctx, rev, "SELECT "+aergosql.Name(c.Column)+" FROM "+aergosql.Name(is.Name)+"."+aergosql.Name(t.Name)+" WHERE "+strings.Join(where, " AND "), key...)
	if err != nil {
		return File{}, err
	}
	defer rows.Close()
	if rows.Next() {
		text, _ := rows.Values()[0].(string)
		if f, ok := sqlcontract.ParseFile(text); ok {
			return File{path, f.Type, files.Info{Name: f.Name, Size: f.Size}}, nil
		}
	}
	return File{}, errors.Join(rows.Err(), fault.New("AG0227", "", "there is no file in %s", path))
}

// FilesBelow returns the files in a folder and in its folders, by path. "/" and "" mean all.
func (r *Repository) FilesBelow(ctx context.Context, rev, folder string) ([]File, error) {
	folder = strings.TrimRight(folder, "/")
	return r.listFiles(ctx, rev, folder+"/", folder+"0") // 0 comes after /
}

// errEnough ends a listing.
var errEnough = errors.New("enough")

// Folder returns what stands directly in a folder: its files, and the names of its folders. It does not read what is in these.
func (r *Repository) Folder(ctx context.Context, rev, folder string) (list []File, folders []string, err error) {
	top := strings.TrimRight(folder, "/") + "/"
	for from := top; ; {
		err := r.eachFile(ctx, rev, from, top[:len(top)-1]+"0", func(f File) error {
			sub, _, deep := strings.Cut(f.Path[len(top):], "/")
			if !deep {
				list = append(list, f)
				return nil
			}
			folders, from = append(folders, sub), top+sub+"0"
			return errEnough
		})
		if !errors.Is(err, errEnough) {
			return list, folders, err
		}
	}
}

func (r *Repository) listFiles(ctx context.Context, rev, from, to string) (list []File, err error) {
	return list, r.eachFile(ctx, rev, from, to, func(f File) error {
		list = append(list, f)
		return nil
	})
}

// eachFile calls fn with the files whose paths are from or after it, and before to.
func (r *Repository) eachFile(ctx context.Context, rev, from, to string, fn func(File) error) error {
	if !r.ahead {
		id, err := r.ledger.Resolve(rev)
		if err != nil {
			return err
		}
		b, err := r.ledger.History().Read(id)
		if err != nil {
			return err
		}
		return r.ledger.FilesIn(b.State, from, to, func(path string, f sqlcontract.File) error {
			return errors.Join(ctx.Err(), fn(File{Path: path, Info: files.Info{Name: f.Name, Size: f.Size}}))
		})
	}
	if has, err := r.hasFiles(ctx, rev); !has || err != nil {
		return err
	}
	rows, err := r.Query(ctx, rev, "SELECT path, version FROM aergofs.file WHERE path >= ? AND path < ? ORDER BY path", from, to)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		path, _ := rows.Values()[0].(string)
		version, _ := rows.Values()[1].(string)
		f, ok := sqlcontract.ParseFile(version)
		if !ok {
			return errors.New("the first columns of aergofs.file are not path and version")
		}
		if err := fn(File{Path: path, Info: files.Info{Name: f.Name, Size: f.Size}}); err != nil {
			return err
		}
	}
	return rows.Err()
}

// OpenFile opens the bytes of a file. It fails with AG0226 if they are erased, with AG0228 if they are not in this
// copy, and with AG0603 if the row tells a wrong size: a small upload can name the same chunk a million times.
func (r *Repository) OpenFile(f File) (*files.File, error) {
	if erased, err := r.erasedFile(f.Name); err != nil {
		return nil, err
	} else if erased {
		return nil, fault.New("AG0226", "The row and its proofs stay valid.", "%s was erased from this ledger", f.Path)
	}
	missing, err := r.files.Lacks(f.Name)
	if err == nil && len(missing) > 0 {
		err = fault.New("AG0228", "To get the files that are missing: aergo fetch --files", "the bytes of %s are not in this copy", f.Path)
	}
	if err != nil {
		return nil, err
	}
	in, err := r.files.Open(f.Name)
	if err == nil && in.Size != f.Size {
		err = fault.New("AG0603", "Ask the person who stored the file for the original.", "the stored file %s is damaged: it has %d bytes, not %d", f.Path, in.Size, f.Size)
	}
	return in, err
}

func (r *Repository) erasedFile(name objectstore.Hash) (bool, error) {
	for _, p := range r.ledger.Parts() {
		state, err := p.Directory.Head()
		if err != nil {
			return false, err
		}
		if erased, err := state.Erased(name); erased || err != nil {
			return erased, err
		}
	}
	return false, nil
}

// collectFiles removes the chunks that no file of this copy has.
func (r *Repository) collectFiles(ctx context.Context, dry bool) (files.Garbage, error) {
	if empty, err := r.files.Empty(); err != nil || empty {
		return files.Garbage{}, err
	}
	if !dry {
		if err := errors.Join(r.forgetSent(), r.files.Send(ctx, false)); err != nil {
			return files.Garbage{}, err
		}
	}
	return r.files.Collect(ctx, func() (named, erased []objectstore.Hash, err error) {
		if erased, err = r.ledger.ErasedIDs(); err == nil {
			named, err = r.namedFiles()
		}
		gone := make(map[objectstore.Hash]bool, len(erased))
		for _, id := range erased {
			gone[id] = true
		}
		return slices.DeleteFunc(named, func(name objectstore.Hash) bool { return gone[name] }), erased, err
	}, dry)
}

// namedFiles returns the files that a block names, a state of which the blocks are not here, or a request that waits here.
func (r *Repository) namedFiles() ([]objectstore.Hash, error) {
	named, err := r.ledger.Files()
	if err != nil {
		return nil, err
	}
	if err := request.Each(r.ledger, func(_ objectstore.Hash, data []byte) error {
		named = append(named, sqlcontract.NamesIn(data)...)
		return nil
	}); err != nil {
		return nil, err
	}
	err = r.stateFiles(func(branch.Block) bool { return true }, func(name objectstore.Hash) { named = append(named, name) })
	return named, err
}

// stateFiles calls fn with the files in the states of a shallow copy, of which the blocks that wrote them are not here.
func (r *Repository) stateFiles(wants func(branch.Block) bool, fn func(name objectstore.Hash)) error {
	if partial, err := r.ledger.Partial(); err != nil || !partial {
		return err
	}
	return r.ledger.States().Lasting(func(b branch.Block, contract string) error {
		if !wants(b) {
			return nil
		}
		err := r.ledger.FilesOf(b.State, contract, fn)
		if fault.Is(err, branch.ShallowCode) { // that state is not here
			return nil
		}
		return err
	})
}
