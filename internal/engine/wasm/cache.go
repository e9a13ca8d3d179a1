package wasm

import (
	"crypto/sha256"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/tetratelabs/wazero"
)

// CacheDir returns the usual folder for machine code: aergo/wasm in the user's cache, or "" if the user has none. It is not in a
// repository, because a repository may come from a stranger. The folder can be deleted at any time.
func CacheDir() string {
	dir, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "aergo", "wasm")
}

// cached calls compile with a folder of the module's own. A new folder gets its name when it is complete, so processes can share
// the cache.
func cached(root string, code []byte, compile func(wazero.CompilationCache) error) error {
	in := func(dir string) error {
		cache, err := wazero.NewCompilationCacheWithDir(dir)
		if err != nil {
			return err
		}
		return compile(cache)
	}
	dir := filepath.Join(root, fmt.Sprintf("%x", sha256.Sum256(code)))
	if sum, err := os.ReadFile(filepath.Join(dir, sumFile)); err == nil && len(sum) > 0 && string(sum) == sumOf(dir) {
		_ = os.Chtimes(dir, time.Now(), time.Now())
		return in(dir)
	}
	_ = os.RemoveAll(dir)
	if err := os.MkdirAll(root, 0o700); err != nil {
		return err
	}
	prune(root, maxCache)
	fresh, err := os.MkdirTemp(root, "new")
	if err != nil {
		return err
	}
	defer os.RemoveAll(fresh)
	if err := in(fresh); err != nil {
		return err
	}
	if os.WriteFile(filepath.Join(fresh, sumFile), []byte(sumOf(fresh)), 0o600) == nil {
		_ = os.Rename(fresh, dir) // another process may have been faster
	}
	return nil
}

// sumFile has the checksum of a module's folder. wazero's own checksum leaves out where the functions begin, so damage there
// could change an answer.
const sumFile = "sum"

func sumOf(dir string) string {
	sum := crc32.NewIEEE()
	for _, file := range filesOf(dir) {
		f, err := os.Open(file)
		if err == nil {
			_, err = io.Copy(sum, f)
			_ = f.Close()
		}
		if err != nil {
			return ""
		}
	}
	return fmt.Sprintf("%x\n", sum.Sum32())
}

// filesOf returns the files that wazero has written in a module's folder.
func filesOf(dir string) []string {
	names, _ := fs.Glob(os.DirFS(dir), "*/*")
	for i, name := range names {
		names[i] = filepath.Join(dir, name)
	}
	return names
}

// prune keeps the modules that were used last, up to so many bytes.
func prune(root string, room int64) {
	entries, _ := os.ReadDir(root)
	var dirs []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			dirs = append(dirs, info)
		}
	}
	slices.SortFunc(dirs, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, d := range dirs {
		dir := filepath.Join(root, d.Name())
		for _, file := range filesOf(dir) {
			if info, err := os.Stat(file); err == nil {
				room -= info.Size()
			}
		}
		if room < 0 {
			_ = os.RemoveAll(dir)
		}
	}
}
