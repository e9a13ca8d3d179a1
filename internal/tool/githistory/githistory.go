// Package githistory reads the past versions of a file or a folder from the Git repository around it. It needs no git program.
package githistory

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-git/go-git/v5"
	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// A Commit is one of the first-parent history that has changed the file or the folder. Nothing in it is verified.
type Commit struct {
	ID      string
	Author  string // with the address
	Date    time.Time
	Message string

	Changed []File   // or new
	Removed []string // paths
}

// A File is a version of a file.
type File struct {
	Path string // in the folder, with slashes; the name of a single file
	blob plumbing.Hash
}

// A History has the commits of a file or a folder.
type History struct {
	Commits   []Commit // the oldest one first
	IsShallow bool     // the repository lacks earlier commits

	repository *git.Repository
	place      string // in the repository, with slashes
	isWanted   func(path string) bool
}

// Read returns the history up to HEAD. isWanted selects the files of a folder by their paths.
func Read(place string, isWanted func(path string) bool) (*History, error) {
	h := &History{isWanted: isWanted}
	err := h.open(place)
	if errors.Is(err, git.ErrRepositoryNotExists) {
		return nil, fault.New(fault.InvalidArgument, "Leave --from-git out.", "%s is in no Git repository", place)
	}
	if err == nil {
		err = h.readCommits()
	}
	if err != nil {
		return nil, fault.New(fault.FileAccess, "Check the repository: git fsck", "the Git history of %s cannot be read: %w", place, err)
	}
	if len(h.Commits) == 0 {
		return nil, fault.New(fault.InvalidArgument, "Leave --from-git out.", "no commit of the current Git branch has %s", place)
	}
	return h, nil
}

func (h *History) open(place string) error {
	place, err := filepath.EvalSymlinks(place)
	if err != nil {
		return err
	}
	h.repository, err = git.PlainOpenWithOptions(place, &git.PlainOpenOptions{DetectDotGit: true, EnableDotGitCommonDir: true})
	if err != nil {
		return err
	}
	tree, err := h.repository.Worktree()
	if err != nil {
		return err
	}
	inside, err := filepath.Rel(tree.Filesystem.Root(), place)
	h.place = filepath.ToSlash(inside)
	return err
}

func (h *History) readCommits() error {
	commits, err := h.firstParents()
	if err != nil {
		return err
	}

	var lastEntry object.TreeEntry
	var last map[string]plumbing.Hash
	for _, c := range slices.Backward(commits) {
		entry, err := h.entryIn(c)
		if err != nil {
			return err
		}
		if entry == lastEntry {
			continue
		}
		files, err := h.filesOf(entry)
		if err != nil {
			return err
		}
		lastEntry = entry
		if len(files) > 0 && !maps.Equal(files, last) {
			h.Commits = append(h.Commits, commitOf(c, last, files))
			last = files
		}
	}
	return nil
}

// firstParents returns the commits from HEAD backwards.
func (h *History) firstParents() (commits []*object.Commit, err error) {
	head, err := h.repository.Head()
	if errors.Is(err, plumbing.ErrReferenceNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	shallow, err := h.repository.Storer.Shallow()
	if err != nil {
		return nil, err
	}

	for id := head.Hash(); ; {
		c, err := h.repository.CommitObject(id)
		if err != nil {
			return nil, fmt.Errorf("commit %s: %w", id, err)
		}
		commits = append(commits, c)
		h.IsShallow = slices.Contains(shallow, id)
		if h.IsShallow || len(c.ParentHashes) == 0 {
			return commits, nil
		}
		id = c.ParentHashes[0]
	}
}

// entryIn returns the file or the folder in a commit. It is zero if the commit has neither.
func (h *History) entryIn(c *object.Commit) (object.TreeEntry, error) {
	entry := object.TreeEntry{Mode: filemode.Dir, Hash: c.TreeHash}
	if h.place == "." {
		return entry, nil
	}
	for name := range strings.SplitSeq(h.place, "/") {
		if entry.Mode != filemode.Dir {
			return object.TreeEntry{}, nil
		}
		tree, err := h.repository.TreeObject(entry.Hash)
		if err != nil {
			return entry, fmt.Errorf("commit %s: %w", c.Hash, err)
		}
		i := slices.IndexFunc(tree.Entries, func(e object.TreeEntry) bool { return e.Name == name })
		if i < 0 {
			return object.TreeEntry{}, nil
		}
		entry = tree.Entries[i]
	}
	return entry, nil
}

// filesOf returns the blobs of a file, or of the wanted files in a folder.
func (h *History) filesOf(entry object.TreeEntry) (map[string]plumbing.Hash, error) {
	files := map[string]plumbing.Hash{}
	if isFile(entry) {
		files[path.Base(h.place)] = entry.Hash
	}
	if entry.Mode != filemode.Dir {
		return files, nil
	}

	tree, err := h.repository.TreeObject(entry.Hash)
	if err != nil {
		return nil, err
	}
	walker := object.NewTreeWalker(tree, true, nil)
	defer walker.Close()
	for {
		name, entry, err := walker.Next()
		if err == io.EOF {
			return files, nil
		}
		if err != nil {
			return nil, err
		}
		if isFile(entry) && h.isWanted(name) {
			files[name] = entry.Hash
		}
	}
}

func isFile(e object.TreeEntry) bool { return e.Mode.IsFile() && e.Mode != filemode.Symlink }

func commitOf(c *object.Commit, before, after map[string]plumbing.Hash) Commit {
	commit := Commit{ID: c.Hash.String(), Author: c.Author.String(), Date: c.Author.When, Message: c.Message}
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if before[name] != after[name] {
			commit.Changed = append(commit.Changed, File{Path: name, blob: after[name]})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if _, isKept := after[name]; !isKept {
			commit.Removed = append(commit.Removed, name)
		}
	}
	return commit
}

// lfsPointer begins what Git has in the place of a file of Git LFS.
const lfsPointer = "version https://git-lfs."

// Content returns the bytes of a file, unless it has more than a limit.
func (h *History) Content(f File, limit int64) (data []byte, err error) {
	blob, err := h.repository.BlobObject(f.blob)
	if err != nil {
		return nil, fmt.Errorf("the repository lacks the content of %s: %w", f.Path, err)
	}
	if blob.Size > limit {
		return nil, fmt.Errorf("%s has more than %d bytes", f.Path, limit)
	}
	reader, err := blob.Reader()
	if err != nil {
		return nil, err
	}
	data, err = io.ReadAll(reader)
	if err := errors.Join(err, reader.Close()); err != nil {
		return nil, fmt.Errorf("%s cannot be read: %w", f.Path, err)
	}
	if len(data) >= len(lfsPointer) && string(data[:len(lfsPointer)]) == lfsPointer {
		return nil, fmt.Errorf("the content of %s is in Git LFS", f.Path)
	}
	return data, nil
}
