// Package aergofs has the files of a ledger by their paths. A file is a row of aergofs.file, whose bytes lie in the folder
// .aergo/files. So branches, merges, history and rights of files are those of rows: editors change them, and
// writers propose changes. To store a file:
//
//	err := aergofs.Start(ctx, r, key, "")
//	// write the bytes to r.Files(), which gives their files.Info
//	call, err := aergofs.Put(r, "", aergofs.File{Path: "/deals/acme.pdf", Info: info}, aergofs.File{})
//	res, err := r.Call(ctx, key, *call)
//
// Use it to keep documents or images beside the rows. To open the ledger, most programs start with package aergo, at
// github.com/aergo-git/aergo-git.
//
// Each function reads through the given repository, so views from As and Ahead apply here, too.
package aergofs

import (
	"cmp"
	"context"
	"crypto"
	_ "embed" // for the contract of files
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

//go:embed aergofs.sql
var filesSource string

// File is a file of the ledger.
type File struct {
	Path string // in aergofs.file, such as /2026/acme.pdf, or its cell, such as shop.deal[7].paper
	Type string // of a file in a cell, such as pdf; see sqlcontract.File
	files.Info
}

// Start deploys the contract of files on a branch (empty: the current one) that has none. In a view of Ahead, the
// deploy may wait for the producer of the branch.
func Start(ctx context.Context, r *repo.Repository, key crypto.Signer, branch string) error {
	if has, err := hasFiles(ctx, r, branch); has || err != nil {
		return err
	}
	source, err := sourceFor(r.Ledger(), branch)
	if err != nil {
		return err
	}
	_, err = r.Deploy(ctx, key, branch, ledger.FilesContract, source)
	if !fault.Is(err, fault.NotProducer) {
		return err
	}
	return fault.New(fault.NotProducer, "Ask the producer of the branch to store the first file there.", "the branch has no files yet, and only its producer can store the first file: %w", err)
}

// sourceFor returns the contract of files for a branch. It has an INVARIANT if the branch requires one, or main, which may merge it.
func sourceFor(l *ledger.Ledger, branch string) (string, error) {
	state, err := l.DD().Head()
	if err != nil {
		return "", err
	}
	for _, name := range []string{cmp.Or(branch, l.Current()), "main"} {
		b, _, err := state.BranchNamed(name)
		if err != nil {
			return "", err
		}
		if b.Protection != nil && b.Protection.Invariants {
			return filesSource + "\nINVARIANT absolute_path FOR EACH file CHECK (path GLOB '/?*');\n", nil
		}
	}
	return filesSource, nil
}

// hasFiles tells whether there is a table of files at a revision.
func hasFiles(ctx context.Context, r *repo.Repository, rev string) (bool, error) {
	rows, err := r.Query(ctx, rev, "SELECT path, version FROM aergofs.file LIMIT 0")
	if fault.Is(err, fault.NoSuchEntry) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, rows.Close()
}

// Put returns the call that stores a new version of a file, or nil if the path has this version already.
// It fails if the file was erased. was is the present version; its Name is zero if the path is new.
func Put(r *repo.Repository, branch string, f File, was File) (*repo.Call, error) {
	if f.Name == was.Name {
		return nil, nil
	}
	if erased, err := r.Ledger().ErasedFile(f.Name); err != nil {
		return nil, err
	} else if erased {
		return nil, fault.New(fault.Erased, "Store another version of the file.", "file %s was erased from this ledger, and the same bytes cannot be stored again", f.Path)
	}
	args := map[string]any{"path": f.Path, "version": version(f)}
	if !was.Name.IsZero() {
		args["was"] = version(was)
	}
	return &repo.Call{Contract: ledger.FilesContract, Action: "put", Args: args, Branch: branch}, nil
}

// version returns the value of the column "version" for a file.
func version(f File) string { return sqlcontract.File{Size: f.Size, Name: f.Name}.String() }

// Remove returns the call that removes a file.
func Remove(branch string, f File) repo.Call {
	return repo.Call{Contract: ledger.FilesContract, Action: "remove", Args: map[string]any{"path": f.Path, "was": version(f)}, Branch: branch}
}

// Find returns the file at a path, or in a cell of the type FILE: shop.deal[7].paper. It fails with AG0227 if there is none.
func Find(ctx context.Context, r *repo.Repository, rev, path string) (File, error) {
	if !strings.HasPrefix(path, "/") {
		return cellFile(ctx, r, rev, path)
	}
	list, err := listFiles(ctx, r, rev, path, path+"\x01")
	if err == nil && (len(list) == 0 || list[0].Path != path) {
		err = fault.New(fault.NoSuchPath, "", "there is no file %s", path)
	}
	if err != nil {
		return File{}, err
	}
	return list[0], nil
}

func cellFile(ctx context.Context, r *repo.Repository, rev, path string) (File, error) {
	c, err := request.ParsePath(path)
	if err != nil {
		return File{}, err
	}
	is, _, err := r.Ledger().Contract(rev, c.Contract)
	if err != nil {
		return File{}, err
	}
	t := is.Table(c.Table)
	if t == nil || c.Column == "" {
		return File{}, fault.New(fault.InvalidChoice, "Name the contract, the table, the key and the column: shop.deal[7].paper", "there is no cell %s", path)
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
	return File{}, errors.Join(rows.Err(), fault.New(fault.NoSuchPath, "", "there is no file in %s: the row does not exist, or the cell holds no FILE value", path))
}

// Below returns the files in a folder and its subfolders, sorted by path. "/" and "" mean all files.
func Below(ctx context.Context, r *repo.Repository, rev, folder string) ([]File, error) {
	folder = strings.TrimRight(folder, "/")
	return listFiles(ctx, r, rev, folder+"/", folder+"0") // 0 comes after /
}

// errEnough ends a listing.
var errEnough = errors.New("enough")

// Folder returns the files directly in a folder and the names of its subfolders. It does not read the subfolders.
func Folder(ctx context.Context, r *repo.Repository, rev, folder string) (list []File, folders []string, err error) {
	top := strings.TrimRight(folder, "/") + "/"
	for from := top; ; {
		err := eachFile(ctx, r, rev, from, top[:len(top)-1]+"0", func(f File) error {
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

func listFiles(ctx context.Context, r *repo.Repository, rev, from, to string) (list []File, err error) {
	return list, eachFile(ctx, r, rev, from, to, func(f File) error {
		list = append(list, f)
		return nil
	})
}

// eachFile calls fn for each file whose path is in the range [from, to).
func eachFile(ctx context.Context, r *repo.Repository, rev, from, to string, fn func(File) error) error {
	if !r.IsAhead() {
		id, err := r.Ledger().Resolve(rev)
		if err != nil {
			return err
		}
		b, err := r.Ledger().History().Read(id)
		if err != nil {
			return err
		}
		return r.Ledger().FilesIn(b.State, from, to, func(path string, f sqlcontract.File) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return fn(File{Path: path, Info: files.Info{Name: f.Name, Size: f.Size}})
		})
	}
	if has, err := hasFiles(ctx, r, rev); !has || err != nil {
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

// Open opens the bytes of a file. It fails with AG0226 if they are erased, with AG0228 if they are not in this
// copy, and with AG0603 if the row tells a wrong size: a small upload can name the same chunk a million times. In a server
// whose ledger spreads its files over the peers, it fetches missing bytes first.
func Open(r *repo.Repository, f File) (*files.File, error) {
	if erased, err := r.Ledger().ErasedFile(f.Name); err != nil {
		return nil, err
	} else if erased {
		return nil, fault.New(fault.Erased, "The row and its proofs stay valid.", "file %s was erased from this ledger", f.Path)
	}
	if err := r.Files().Fetch(f.Name); err != nil {
		return nil, err
	}
	missing, err := r.Files().Lacks(f.Name)
	if err == nil && len(missing) > 0 {
		err = fault.New(fault.FileIncomplete, "To get the files that are missing: aergo fetch --files", "the contents of %s are not in this replica", f.Path)
	}
	if err != nil {
		return nil, err
	}
	in, err := r.Files().Open(f.Name)
	if err == nil && in.Size != f.Size {
		err = fault.New(fault.VerificationFailed, "Ask the person who stored the file for the original.", "the stored file %s is damaged: it has %d bytes, not %d", f.Path, in.Size, f.Size)
	}
	return in, err
}
