package workingcopy

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Several files cannot be replaced at once. So a write first puts the new content beside each file, then saves the list in the record, and
// then renames. After a crash, the next command does the remaining renames.

// A stagedFile is a file that a write replaces, creates or removes.
type stagedFile struct {
	Path    string `json:"path"`
	Old     string `json:"old,omitempty"` // the digest of what it has before; empty if it is new
	Removes bool   `json:"removes,omitempty"`
}

// nextPath returns where its new content waits.
func (f stagedFile) nextPath() string {
	folder, name := path.Split(f.Path)
	return folder + ".aergo-" + digestOf([]byte(name))[:16]
}

func digestOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

func (c tableFiles) write(to target, force bool) error {
	root, single, err := c.openFolder()
	if err != nil {
		return err
	}
	defer root.Close()

	wanted, err := c.contentsOf(to.Version, single)
	if err != nil {
		return err
	}
	var present contents
	if force {
		present, err = c.readTracked(wanted)
	} else if present, err = c.readIfClean(single); err == nil && !c.fits(to) {
		err = c.waitingError()
	}
	if err != nil {
		return err
	}

	staged, err := stage(root, present, wanted)
	if err != nil {
		return err
	}
	c.Next, c.NextSigned, c.Staged = to.block, to.commits, staged
	if err := c.set.save(); err != nil {
		return err
	}
	isWritten, err := finish(root, staged)
	if err != nil || isWritten {
		return err
	}

	c.Next, c.NextSigned, c.Staged = "", nil, nil
	if err := c.set.save(); err != nil {
		return err
	}
	return errors.Join(c.uncommittedError(), unstage(root, staged))
}

// readTracked is readAll without the files that neither the base nor a wanted version has. As in Git, force leaves those alone.
func (c tableFiles) readTracked(wanted contents) (contents, error) {
	present, err := c.readAll()
	if err != nil {
		return nil, err
	}
	stored, err := c.tablesOf(c.base)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(present, func(path string, _ []byte) bool {
		_, isWanted := wanted[path]
		return !isWanted && stored[path] == nil
	})
	return present, nil
}

func (c tableFiles) hasReachedNext() (bool, error) {
	root, _, err := c.openFolder()
	if err != nil {
		return false, err
	}
	defer root.Close()
	return finish(root, c.Staged)
}

func (c tableFiles) create(to target, _, _ bool) error {
	if c.Kind == TableFolder {
		if err := os.MkdirAll(c.File(), 0o777); err != nil {
			return fault.MarkOS(err)
		}
	}
	root, single, err := c.openFolder()
	if err != nil {
		return err
	}
	defer root.Close()

	wanted, err := c.contentsOf(to.Version, single)
	if err != nil {
		return err
	}
	present, err := c.readAll()
	if err != nil {
		return err
	}
	for path, data := range present {
		if content, isWanted := wanted[path]; !isWanted || !bytes.Equal(data, content) {
			return c.occupiedError()
		}
	}

	staged, err := stage(root, present, wanted)
	if err != nil {
		return err
	}
	c.Branch = to.branch
	isWritten, err := finish(root, staged)
	if err != nil || isWritten {
		return err
	}
	return errors.Join(c.occupiedError(), unstage(root, staged))
}

// stage writes the new content beside each file that differs. The removals come last.
func stage(root *os.Root, present, wanted contents) (staged []stagedFile, err error) {
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		f := stagedFile{Path: name}
		if old, exists := present[name]; exists && bytes.Equal(old, wanted[name]) {
			continue
		} else if exists {
			f.Old = digestOf(old)
		}

		staged = append(staged, f)
		if err := f.writeNext(root, wanted[name]); err != nil {
			return nil, fault.MarkOS(errors.Join(err, unstage(root, staged)))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(present)) {
		if _, isWanted := wanted[name]; !isWanted {
			staged = append(staged, stagedFile{Path: name, Old: digestOf(present[name]), Removes: true})
		}
	}
	return staged, syncFolders(root, staged)
}

// writeNext writes the new content, with the permissions of the old one.
func (f stagedFile) writeNext(root *os.Root, data []byte) error {
	if err := root.MkdirAll(path.Dir(f.Path), 0o777); err != nil {
		return err
	}
	mode := fs.FileMode(0o666)
	old, err := root.Stat(f.Path)
	if err == nil {
		mode = old.Mode().Perm()
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	file, err := root.OpenFile(f.nextPath(), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	if old != nil { // the umask may have removed some
		err := file.Chmod(mode)
		hasNoModes := errors.Is(err, errors.ErrUnsupported) || errors.Is(err, fs.ErrPermission) // as FAT answers
		if err != nil && !hasNoModes {
			return errors.Join(err, file.Close())
		}
	}
	if _, err = file.Write(data); err == nil {
		err = file.Sync()
	}
	return errors.Join(err, file.Close())
}

func unstage(root *os.Root, staged []stagedFile) (failed error) {
	for _, f := range staged {
		if err := root.Remove(f.nextPath()); !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// finish does what is left of a write. If somebody has edited one of its files before the first was replaced, it does nothing.
func finish(root *os.Root, staged []stagedFile) (isWritten bool, err error) {
	var left []stagedFile
	for _, f := range staged {
		proof := f.nextPath()
		if f.Removes {
			proof = f.Path
		}
		if _, err := root.Lstat(proof); !errors.Is(err, fs.ErrNotExist) {
			left = append(left, f)
		}
	}

	for _, f := range left {
		data, err := root.ReadFile(f.Path)
		switch {
		case errors.Is(err, fs.ErrNotExist), err == nil && digestOf(data) == f.Old:
		case err != nil:
			return false, fault.MarkOS(err)
		case len(left) == len(staged):
			return false, nil
		default:
			return false, fault.New(fault.UncommittedChanges, "Move it to another folder, run the command again, and then make your edits in the new file.",
				"%s was edited after a command had written only a part of its folder", filepath.Join(root.Name(), f.Path))
		}
	}

	for _, f := range left {
		if f.Removes {
			err = root.Remove(f.Path)
		} else {
			err = root.Rename(f.nextPath(), f.Path)
		}
		if err != nil {
			return false, fault.MarkOS(err)
		}
	}
	return true, syncFolders(root, left)
}

func syncFolders(root *os.Root, files []stagedFile) error {
	isSynced := map[string]bool{}
	for _, f := range files {
		folder := filepath.Join(root.Name(), path.Dir(f.Path))
		if isSynced[folder] {
			continue
		}
		if err := atomicfile.SyncFolder(folder); err != nil {
			return fault.MarkOS(err)
		}
		isSynced[folder] = true
	}
	return nil
}
