package ledger

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// FilesContract and FilesTable name the table whose rows are the files of a ledger that have a path. Its first columns are path and
// version.
const (
	FilesContract = merge.FilesContract
	FilesTable    = merge.FilesTable
)

// fileRows is the prefix of the state keys of that table's rows.
var fileRows = func() []byte {
	key, err := wire.AppendKey(nil, FilesContract, FilesTable)
	if err != nil {
		panic(err) // encoding two short texts cannot fail
	}
	return key
}()

// filesKey is the prefix of the index keys that map a file to the blocks that name it. The file name and the block id follow.
const filesKey = "file/"

// putFiles adds the files that a block names to the index. A file counts if it is both in a row that a transaction wrote and in
// the arguments of that transaction.
func putFiles(batch objectstore.Batch, b branch.Block, by func() (sqlcontract.Transaction, error), rows []sqlcontract.RowChange) error {
	in := map[objectstore.Hash]bool{}
	for _, r := range rows {
		if len(r.New) == 0 {
			continue
		}
		for _, data := range [][]byte{r.Key, r.New} {
			for _, name := range sqlcontract.NamesIn(data) {
				in[name] = true
			}
		}
	}
	if len(in) == 0 {
		return nil
	}
	t, err := by()
	if err != nil {
		return err
	}
	if !t.Erased() {
		given, err := t.Files()
		if err != nil {
			return err
		}
		maps.DeleteFunc(in, func(name objectstore.Hash, _ bool) bool {
			return !slices.ContainsFunc(given, func(f sqlcontract.File) bool { return f.Name == name })
		})
	}
	for name := range in {
		err = errors.Join(err, batch.SetIndex(slices.Concat([]byte(filesKey), name[:], b.ID[:]), []byte{}))
	}
	return err
}

// wantedKey is the prefix of the index keys for files that a received block names and whose bytes have not arrived yet.
const wantedKey = "wanted-file/"

// NoFilesRef is a ref of a replica that leaves out the bytes of files.
const NoFilesRef = "no-files"

// WantFile notes that the bytes of a file may be missing here.
func WantFile(batch objectstore.Batch, name objectstore.Hash) error {
	return batch.SetIndex(append([]byte(wantedKey), name[:]...), []byte{})
}

// GotFile removes the note of WantFile, because the file is complete or no longer needed.
func GotFile(batch objectstore.Batch, name objectstore.Hash) error {
	return batch.SetIndex(append([]byte(wantedKey), name[:]...), nil)
}

// WantedFiles returns the files that WantFile has noted.
func (r *Ledger) WantedFiles() (names []objectstore.Hash, err error) {
	err = r.db.ScanIndex([]byte(wantedKey), func(key, _ []byte) error {
		if len(key) == len(wantedKey)+objectstore.HashSize {
			names = append(names, objectstore.Hash(key[len(wantedKey):]))
		}
		return nil
	})
	return names, err
}

// Wanting is the batch of a received block. Index then notes the files that the block names.
type Wanting struct {
	objectstore.Batch
	Admit func(name objectstore.Hash) error // returns an error if the block may not name the file; nil allows all files
}

func (w Wanting) SetIndex(key, value []byte) error {
	if rest, ok := bytes.CutPrefix(key, []byte(filesKey)); ok {
		name := objectstore.Hash(rest[:objectstore.HashSize])
		if w.Admit != nil {
			if err := w.Admit(name); err != nil {
				return err
			}
		}
		if err := WantFile(w.Batch, name); err != nil {
			return err
		}
	}
	return w.Batch.SetIndex(key, value)
}

// Files returns the names of all files that a block of this copy names.
func (r *Ledger) Files() (names []objectstore.Hash, err error) {
	if err := r.CheckUnrestricted("list all files"); err != nil {
		return nil, err
	}
	err = r.db.ScanIndex([]byte(filesKey), func(key, _ []byte) error {
		if len(key) != len(filesKey)+2*objectstore.HashSize {
			return nil
		}
		name := objectstore.Hash(key[len(filesKey) : len(filesKey)+objectstore.HashSize])
		if n := len(names); n == 0 || names[n-1] != name {
			names = append(names, name)
		}
		return nil
	})
	return names, err
}

// FileBlocks returns the blocks that name a file.
func (r *Ledger) FileBlocks(name objectstore.Hash) (blocks []objectstore.Hash, err error) {
	err = r.db.ScanIndex(append([]byte(filesKey), name[:]...), func(key, _ []byte) error {
		if len(key) == len(filesKey)+2*objectstore.HashSize {
			blocks = append(blocks, objectstore.Hash(key[len(filesKey)+objectstore.HashSize:]))
		}
		return nil
	})
	return blocks, err
}

// FilesIn calls fn for each file of a state with from <= path < to. An empty to means no upper bound. It reads the state map
// directly, so an old state costs no more than the newest.
func (r *Ledger) FilesIn(state objectstore.Hash, from, to string, fn func(path string, f sqlcontract.File) error) error {
	first, last := fileRows, wire.KeyPrefixEnd(fileRows)
	var err1, err2 error
	if from != "" {
		first, err1 = wire.AppendKey(nil, FilesContract, FilesTable, from)
	}
	if to != "" {
		last, err2 = wire.AppendKey(nil, FilesContract, FilesTable, to)
	}
	if err := errors.Join(err1, err2); err != nil {
		return fault.New(fault.NoSuchPath, "A path has up to 900 bytes.", "there is no file with this path: %w", err)
	}
	filter, err := r.Filter()
	if err != nil {
		return err
	}
	var table *sqlcontract.Table // only a filter needs it
	if filter.Restricts(FilesContract) {
		c, err := r.engine.ContractAt(state, FilesContract)
		if fault.Is(err, fault.NotDeployed) {
			return nil
		} else if err != nil {
			return err
		}
		table = c.TableStoredAs(FilesTable)
	}
	none := prolly.Load(r.nodes, prolly.EmptyRoot())
	return prolly.Diff(none, prolly.Load(r.nodes, state), first, last, func(key, _, value []byte) error {
		value, err := filter.Value(FilesContract, table, key, value)
		if err != nil || value == nil {
			return err
		}
		tuple, err := wire.DecodeKey(key)
		if err != nil {
			return err
		}
		row, err := wire.DecodeRow(value)
		hidden := table != nil && err == nil && (len(row) == 0 || row[0] == nil)
		if hidden || errors.Is(err, wire.ErrErased) {
			return nil
		}
		if err != nil || len(tuple) != 3 || len(row) == 0 {
			return errors.Join(err, errFiles)
		}
		path, ok1 := tuple[2].(string)
		version, _ := row[0].(string)
		f, ok2 := sqlcontract.ParseFile(version)
		if !ok1 || !ok2 {
			return errFiles
		}
		return fn(path, f)
	})
}

var errFiles = errors.New("the first columns of aergofs.file are not path and version")

// FilesOf calls fn for each file in the rows of a state: files with a path, and files in columns of the type FILE. only
// restricts the search to one contract; "" means all contracts.
func (r *Ledger) FilesOf(state objectstore.Hash, only string, fn func(name objectstore.Hash)) error {
	if err := r.CheckUnrestricted("list all files"); err != nil {
		return err
	}
	wanted := func(contract string) bool { return only == "" || only == contract }
	return r.eachFileRow(state, wanted, func(row fileRow) error {
		key, err1 := wire.DecodeKey(row.key)
		cells, err2 := row.table.DecodeRow(row.value)
		for _, cell := range append(key, cells...) {
			text, _ := cell.(string)
			if f, ok := sqlcontract.ParseFile(text); ok {
				fn(f.Name)
			}
		}
		return errors.Join(err1, err2)
	})
}

// fileRow is a stored row that may name a file.
type fileRow struct {
	contract   *sqlcontract.Contract
	owner      objectstore.Account
	table      *sqlcontract.Table
	key, value []byte
}

// eachFileRow calls fn for the rows of a state that may name a file, in the wanted contracts.
func (r *Ledger) eachFileRow(state objectstore.Hash, wanted func(contract string) bool, fn func(fileRow) error) error {
	t, err := r.TreeOf(state)
	if err != nil {
		return err
	}
	defer t.Close()
	all, err := t.Contracts()
	if err != nil {
		return err
	}
	none, rows := prolly.Load(r.nodes, prolly.EmptyRoot()), prolly.Load(r.nodes, state)
	for _, info := range all {
		if !wanted(info.Name) {
			continue
		}
		c, owner, _, err := t.Contract(info.Name)
		if err != nil {
			return err
		}
		for _, table := range c.Tables {
			if !slices.ContainsFunc(table.Columns, func(c sqlcontract.Column) bool { return c.Type == sqlcontract.FileType }) {
				continue
			}
			prefix, err := wire.AppendKey(nil, info.Name, table.StoredAs())
			if err == nil {
				err = prolly.Diff(none, rows, prefix, wire.KeyPrefixEnd(prefix), func(key, _, value []byte) error {
					if len(sqlcontract.NamesIn(key))+len(sqlcontract.NamesIn(value)) == 0 {
						return nil
					}
					return fn(fileRow{c, owner, table, key, value})
				})
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// ErasedFile tells whether the directory, or that of an origin, has erased a file.
func (l *Ledger) ErasedFile(name objectstore.Hash) (bool, error) {
	for _, p := range l.Parts() {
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
