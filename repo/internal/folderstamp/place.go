package folderstamp

import (
	"fmt"
	"path/filepath"
	"strings"
)

// A place is a name for a folder of votes or for a cache: the device number, the inode number and the time of the last change of the
// folder's mark file, and the folder's quoted path. Saved votes have this spelling. A changed place alone does not prove a copy.
type place string

const (
	markFile  = "mark"
	placeFile = "place" // has the place of the folder at the time when it was made
)

// presentPlace spells the place of a folder that has a mark file.
func presentPlace(dir string) (place, error) {
	path, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return "", err
	}
	mark, err := spellMark(filepath.Join(path, markFile))
	if err != nil {
		return "", err
	}
	return place(fmt.Sprintf("%s %q", mark, path)), nil
}

// firstPlace reads the place that a folder had when it was made.
func firstPlace(dir string) (place, error) {
	text, err := readSmallFile(filepath.Join(dir, placeFile))
	return place(text), err
}

func (p place) markNumber() string { return p.field(1) }
func (p place) path() string       { return p.field(3) }

func (p place) field(i int) string {
	fields := strings.SplitN(string(p), " ", 4)
	if i >= len(fields) {
		return ""
	}
	return fields[i]
}
