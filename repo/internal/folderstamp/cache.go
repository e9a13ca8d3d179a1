package folderstamp

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// MarkCache makes a folder for which IsOwnCache is true until it is copied or moved. Its mark file records its own identity. Nothing
// is synced, because a cache that a crash has damaged is only made again.
func MarkCache(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	mark := filepath.Join(dir, markFile)
	if err := os.WriteFile(mark, nil, 0o600); err != nil {
		return err
	}
	id, err := identify(mark)
	if err != nil {
		return err
	}
	if err := os.WriteFile(mark, fmt.Appendf(nil, "%d %d\n%s", id.number, id.created, id.handle), 0o600); err != nil {
		return err
	}

	here, err := presentPlace(dir)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, placeFile), []byte(here), 0o600)
}

// DisownCache makes IsOwnCache false. Call it for a restored folder, because a backup that is written over the existing files keeps
// the identity of the mark file.
func DisownCache(dir string) error { return os.RemoveAll(filepath.Join(dir, placeFile)) }

// IsOwnCache reports whether a folder was made by MarkCache at its present path. It is false if that cannot be found out.
func IsOwnCache(dir string) bool {
	first, err := firstPlace(dir)
	if err != nil {
		return false
	}
	here, err := presentPlace(dir)
	if err != nil {
		return false
	}
	if here == first { // nothing has touched the mark, which is empty if release 1.1 made it
		return true
	}
	return here.path() == first.path() && describesItself(filepath.Join(dir, markFile))
}

func describesItself(mark string) bool {
	text, err := readSmallFile(mark)
	if err != nil {
		return false
	}
	numbers, handle, _ := strings.Cut(text, "\n")
	recorded := identity{handle: handle}
	if _, err := fmt.Sscanf(numbers, "%d %d", &recorded.number, &recorded.created); err != nil {
		return false
	}
	id, err := identify(mark)
	return err == nil && id.isSame(recorded)
}
