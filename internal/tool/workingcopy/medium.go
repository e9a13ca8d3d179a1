package workingcopy

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/tool/tabletext"
)

// A Kind says what a working copy is on the disk.
type Kind string

const (
	SQLiteFile  Kind = ""
	TableFile   Kind = "table file" // CSV or TSV
	TableFolder Kind = "folder"     // of table files
)

// A medium reads and writes the working copies of some kinds.
type medium interface {
	// readChanges calls fn with the comparison of one consistent state of the working copy with its base.
	readChanges(fn func(*plaindb.Comparison) error) error
	// checkWritable fails unless write could bring the working copy to a target, which is nil if it is not known yet.
	checkWritable(to *target) error
	// write brings the working copy to a target, whole or not at all. Before that can take effect, it saves the target as the record's Next.
	write(to target, force bool) error
	// hasReachedNext reports whether the write that the record announces has taken effect.
	hasReachedNext() (bool, error)
	// create writes the base to a place that is no working copy yet, and overwrites nothing there.
	create(to target, force, isTracked bool) error
}

func (c *Copy) medium() medium {
	if c.Kind == SQLiteFile {
		return sqliteFile{c}
	}
	return tableFiles{c}
}

// KindOf returns the kind of working copy that an existing path would be.
func KindOf(path string) Kind {
	info, err := os.Stat(path) // the medium reports an error
	switch {
	case err == nil && info.IsDir():
		return TableFolder
	case tabletext.IsTableName(path) && !isSQLite(path):
		return TableFile
	}
	return SQLiteFile
}

// isSQLite tells whether a file is a database. It leaves reading to SQLite, because closing another descriptor would cancel the locks of
// this process.
func isSQLite(path string) bool {
	conn, err := open(path)
	if err != nil {
		return false
	}
	defer conn.Close()
	pages, err := conn.Value("PRAGMA page_count")
	return err == nil && pages != int64(0)
}

// kindFor returns the kind of working copy in which a checkout writes a version to a path.
func kindFor(v plaindb.Version, path string) (Kind, error) {
	hasSQLiteName := slices.Contains([]string{".db", ".sqlite", ".sqlite3"}, strings.ToLower(filepath.Ext(path)))
	if !v.HasTableFiles() || hasSQLiteName {
		return SQLiteFile, nil
	}
	isFolder, err := tabletext.IsFolder(v)
	switch {
	case err != nil:
		return "", err
	case isFolder && tabletext.IsTableName(path):
		return "", fault.New(fault.InvalidArgument, "aergo checkout "+v.Name+" FOLDER", "%s is a folder of table files, and not one file", v.Name)
	case isFolder:
		return TableFolder, nil
	}
	return TableFile, nil
}

// checkApart fails if two working copies would have the same table file.
func (s *Set) checkApart(c *Copy) error {
	contains := func(folder, other *Copy) bool {
		inside, err := filepath.Rel(folder.File(), other.File())
		return folder.Kind == TableFolder && other.Kind != SQLiteFile && err == nil && filepath.IsLocal(inside)
	}
	for _, other := range s.Copies {
		if other.Name != c.Name && (contains(c, other) || contains(other, c)) {
			return fault.New(fault.AlreadyExists, "Move one of them. Or: aergo track --stop "+other.Name, "%s overlaps with %s, the working copy of %s", c.Path, other.Path, other.Name)
		}
	}
	return nil
}
