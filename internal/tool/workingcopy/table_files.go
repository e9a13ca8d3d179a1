package workingcopy

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/tool/tabletext"
)

// tableFiles is the medium of a CSV or TSV file, and of a folder of them.
type tableFiles struct{ *Copy }

// contents has files by their paths in the folder of a tableFiles, with slashes.
type contents map[string][]byte

// openFolder opens the folder that has the files. single is the name of the only file, or "" if the whole folder is tracked. No path that
// the ledger has leads out of that folder.
func (c tableFiles) openFolder() (root *os.Root, single string, err error) {
	folder := c.File()
	if c.Kind == TableFile {
		if target, err := filepath.EvalSymlinks(folder); err == nil { // a checkout may create it
			folder = target
		}
		folder, single = filepath.Split(folder)
	}
	root, err = os.OpenRoot(folder)
	return root, single, fault.MarkOS(err)
}

// TableFilesIn returns the paths of the files that a tracked folder has.
func TableFilesIn(folder fs.FS) (paths []string, err error) {
	err = fs.WalkDir(folder, ".", func(path string, entry fs.DirEntry, err error) error {
		switch isHidden := path != "." && tabletext.IsHiddenName(filepath.Base(path)); {
		case isHidden && entry.IsDir():
			return fs.SkipDir
		case err == nil && !isHidden && !entry.IsDir() && tabletext.IsTableName(path):
			paths = append(paths, path)
		}
		return err
	})
	return paths, fault.MarkOS(err)
}

// readAll returns the files on the disk.
func (c tableFiles) readAll() (contents, error) {
	files := contents{}
	if !exists(c.File()) {
		return files, nil
	}
	root, single, err := c.openFolder()
	if err != nil {
		return nil, err
	}
	defer root.Close()

	paths := []string{single}
	if single == "" {
		if paths, err = TableFilesIn(root.FS()); err != nil {
			return nil, err
		}
	}
	for _, path := range paths {
		if files[path], err = readWhole(root, path); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// readWhole reads a file that nobody writes meanwhile.
func readWhole(root *os.Root, path string) ([]byte, error) {
	before, err := root.Lstat(path)
	switch {
	case err != nil:
		return nil, fault.MarkOS(err)
	case !before.Mode().IsRegular():
		return nil, fault.New(fault.FileAccess, "Put the file itself there, or give this one another ending.", "%s is no regular file", filepath.Join(root.Name(), path))
	case before.Size() > tabletext.MaxBytes:
		return nil, fault.New(fault.ImportRefused, "Split it into several files.", "%s has more than %d MiB", path, tabletext.MaxBytes>>20)
	}

	data, err := root.ReadFile(path)
	if err != nil {
		return nil, fault.MarkOS(err)
	}
	after, err := root.Lstat(path)
	if err != nil {
		return nil, fault.MarkOS(err)
	}
	if !after.ModTime().Equal(before.ModTime()) || after.Size() != int64(len(data)) {
		return nil, fault.New(fault.FileInUse, "Run the command again.", "%s is being written", path)
	}
	return data, nil
}

// tablesOf returns the tables of a version by their stored paths. It fails if the working copy cannot have them.
func (c tableFiles) tablesOf(v plaindb.Version) (map[string]*plaindb.Table, error) {
	if v.Schema == nil || v.Source == "" {
		return nil, nil
	}
	tables, err := tabletext.Tables(v)
	if err != nil {
		return nil, err
	}
	isFolder, err := tabletext.IsFolder(v)
	if err != nil {
		return nil, err
	}

	fits := v.HasTableFiles() && isFolder == (c.Kind == TableFolder) && (isFolder || len(tables) == 1)
	if !fits {
		next := fmt.Sprintf("To track %s under another name, add --as NAME to aergo track.", c.word())
		return nil, fault.New(fault.AlreadyExists, next, "this version of the database %s is not that of one %s", c.Name, c.Kind)
	}
	return tables, nil
}

// contentsOf returns the files of a version. A single one has the name of the working copy.
func (c tableFiles) contentsOf(v plaindb.Version, single string) (contents, error) {
	tables, err := c.tablesOf(v)
	if err != nil {
		return nil, err
	}
	files := contents{}
	for path, t := range tables {
		if single != "" {
			path = single
		}
		if files[path], err = tabletext.Write(v, t); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// changeOf returns the change that gives the base exactly some files.
func (c tableFiles) changeOf(files contents) (tabletext.Change, error) {
	change := tabletext.Change{IsFolder: c.Kind == TableFolder}
	stored, err := c.tablesOf(c.base)
	if err != nil {
		return change, err
	}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		change.Files = append(change.Files, tabletext.File{Path: path, Data: files[path]})
	}

	for _, path := range slices.Sorted(maps.Keys(stored)) {
		if _, isKept := files[path]; c.Kind == TableFile {
			change.Files[0].Path = path // each clone may have another name for it
		} else if !isKept {
			change.Removed = append(change.Removed, path)
		}
	}
	return change, nil
}

// apply returns the base with the files on the disk.
func (c tableFiles) apply() (tabletext.Result, error) {
	files, err := c.readAll()
	if err != nil {
		return tabletext.Result{}, err
	}
	if len(files) == 0 && c.base.Source == "" {
		return tabletext.Result{}, fault.New(fault.FileAccess, "Name a SQLite file, a CSV or TSV file, or a folder that has some.", "there is no table file at %s", c.Path)
	}
	change, err := c.changeOf(files)
	if err != nil {
		return tabletext.Result{}, err
	}
	if err := c.checkKeysHaveFiles(change); err != nil {
		return tabletext.Result{}, err
	}

	result, err := tabletext.Apply(c.base, change, c.options, c.set.r.Ledger().Engine().CompilePlain)
	if bad, hasBadLines := errors.AsType[*tabletext.BadLines](err); hasBadLines {
		next := "Correct them. Nothing was committed."
		if bad.HasBadKey {
			next += fmt.Sprintf("\nIf the key is wrong, name other columns, or none: aergo track %s --primary-key %s", c.word(), c.keyArgument(bad.Path))
		}
		err = fault.New(fault.ImportRefused, next, "%w", err)
	}
	return result, err
}

func (c tableFiles) keyArgument(path string) string {
	if c.Kind == TableFolder {
		return "'" + path + "=COLUMNS'"
	}
	return "COLUMNS"
}

// checkKeysHaveFiles fails if the command has stated the key of a file that is not there.
func (c tableFiles) checkKeysHaveFiles(change tabletext.Change) error {
	for path := range c.options.Keys {
		if path != "" && !slices.ContainsFunc(change.Files, func(f tabletext.File) bool { return f.Path == path }) {
			return fault.New(fault.InvalidArgument, "Name the file by its path inside the folder.", "%s has no table file %s", c.Path, path)
		}
	}
	return nil
}

func (c tableFiles) readChanges(fn func(*plaindb.Comparison) error) error {
	result, err := c.apply()
	if err != nil {
		return err
	}
	c.notes, c.renamedBase = result.Notes, result.Renamed
	return fn(plaindb.Between(c.base, result.Version))
}

func (c tableFiles) checkWritable(to *target) error {
	root, single, err := c.openFolder()
	if err != nil {
		return err
	}
	defer root.Close()

	if _, err := c.readIfClean(single); err != nil || to == nil {
		return err
	}
	_, err = c.tablesOf(to.Version)
	return err
}

// readIfClean is readAll, but fails if the files differ from the base.
func (c tableFiles) readIfClean(single string) (contents, error) {
	present, err := c.readAll()
	if err != nil {
		return nil, err
	}
	committed, err := c.contentsOf(c.base, single)
	if err != nil {
		return nil, err
	}
	for _, path := range slices.Sorted(maps.Keys(present)) {
		if _, isCommitted := committed[path]; !isCommitted {
			return nil, fault.New(fault.UncommittedChanges, "Commit it: aergo commit -m TEXT. Or move it out of the folder.", "%s has the new file %s", c.Path, path)
		}
	}
	if !maps.EqualFunc(present, committed, bytes.Equal) {
		return nil, c.uncommittedError()
	}
	return present, nil
}
