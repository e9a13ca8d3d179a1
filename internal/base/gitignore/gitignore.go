// Package gitignore keeps keys and data out of the Git work tree that they may be in, so that git add -A does not publish them.
//
// A folder that cannot be written is left as it is, without an error, because it must still open.
package gitignore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Name is the name of the file that this package writes.
const Name = ".gitignore"

const everything = "*"

// Folder makes Git ignore all of a folder that belongs to this program, also in a work tree that is made later.
func Folder(dir string) error { return Add(dir, everything) }

// MakeFolder creates a folder that only its owner can read, unless it exists, and calls Folder.
func MakeFolder(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return Folder(dir)
}

// special matches the characters that have a meaning in a pattern.
var special = regexp.MustCompile(`[\\*?[ ]`)

// File makes Git ignore one file in a folder of the user. It writes nothing outside of a work tree.
func File(path string) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	dir, name := filepath.Split(path)
	if !isInWorkTree(dir) {
		return nil
	}
	return Add(dir, "/"+special.ReplaceAllString(name, `\$0`))
}

func isInWorkTree(dir string) bool {
	for dir = filepath.Clean(dir); ; dir = filepath.Dir(dir) {
		if _, err := os.Lstat(filepath.Join(dir, ".git")); err == nil {
			return true
		}
		if dir == filepath.Dir(dir) {
			return false
		}
	}
}

// Add appends a pattern to the .gitignore of a folder, unless that has it or ignores everything. It does nothing if the folder is missing.
func Add(dir, pattern string) error {
	err := appendPattern(filepath.Join(dir, Name), pattern)
	isUnwritable := errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) || fault.DiskFull(err)
	if isUnwritable || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func appendPattern(path, pattern string) error {
	mode := fs.FileMode(0o644)
	if info, err := os.Lstat(path); err == nil {
		if !info.Mode().IsRegular() { // Git follows no link, and it could lead anywhere
			return nil
		}
		mode = info.Mode().Perm()
	}
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	lines := strings.Split(strings.ReplaceAll(string(old), "\r", ""), "\n")
	if slices.Contains(lines, pattern) || slices.Contains(lines, everything) {
		return nil
	}
	if lines[len(lines)-1] != "" {
		pattern = "\n" + pattern
	}
	return atomicfile.Replace(path, append(old, pattern+"\n"...), mode)
}
