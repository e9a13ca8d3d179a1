package wasm

import (
	"crypto/sha256"
	"encoding/hex"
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

// cached calls compile with a folder of the module's own. If compile fails, the folder may be damaged, and cached removes it.
func cached(root string, code []byte, compile func(wazero.CompilationCache) error) error {
	sum := sha256.Sum256(code)
	dir := filepath.Join(root, hex.EncodeToString(sum[:]))
	now := time.Now()
	if os.Chtimes(dir, now, now) != nil { // a new module
		prune(root, maxCache)
	}
	cache, err := wazero.NewCompilationCacheWithDir(dir)
	if err == nil {
		err = compile(cache)
	}
	if err != nil {
		_ = os.RemoveAll(dir)
	}
	return err
}

// prune keeps the modules that were used last, up to so many bytes.
func prune(root string, room int64) {
	entries, _ := os.ReadDir(root)
	var dirs []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil && len(e.Name()) == 2*sha256.Size {
			dirs = append(dirs, info)
		}
	}
	slices.SortFunc(dirs, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, d := range dirs {
		dir := filepath.Join(root, d.Name())
		files, _ := filepath.Glob(filepath.Join(dir, "*", "*"))
		for _, file := range files {
			if info, err := os.Stat(file); err == nil {
				room -= info.Size()
			}
		}
		if room < 0 {
			_ = os.RemoveAll(dir)
		}
	}
}
