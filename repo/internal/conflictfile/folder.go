// Package conflictfile keeps the cached conflicts of open merges in a folder.
//
// A file has a CBOR value and its CRC-32. Nothing is synced, because the checksum reveals an incomplete file, and there are no temporary
// files, which could keep erased values after a crash.
package conflictfile

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"

	"github.com/fxamacker/cbor/v2"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/repo/internal/folderstamp"
)

// FolderName is the name of the folder among the working trees.
const FolderName = "conflicts"

// maxSize bounds the disk space of a file, and the memory for reading it.
const maxSize = 64 << 20

var errUnusable = errors.New("the cache of conflicts cannot be used")

// A Folder is safe for concurrent use.
type Folder struct {
	path string

	mu      sync.Mutex // guards isEmpty and the changes of files; no other lock is taken under it
	isEmpty bool
}

// In returns the folder among some working trees.
func In(treeDir string) *Folder { return &Folder{path: filepath.Join(treeDir, FolderName)} }

// isLinked tells whether the path leads elsewhere, as it may in a folder from somebody else. Nothing is written or deleted there.
func (f *Folder) isLinked() bool {
	for _, path := range []string{filepath.Dir(f.path), f.path} {
		if info, err := os.Lstat(path); err == nil && !info.IsDir() {
			return true
		}
	}
	return false
}

// Read decodes a file into the value of a pointer. Like a working tree, it is not trusted in a copied folder.
func (f *Folder) Read(name string, into any) error {
	if !folderstamp.IsOwnCache(filepath.Dir(f.path)) {
		return errUnusable
	}
	data, err := os.ReadFile(filepath.Join(f.path, name))
	if err != nil {
		return err
	}
	end := len(data) - crc32.Size
	if end < 0 || binary.BigEndian.Uint32(data[end:]) != crc32.ChecksumIEEE(data[:end]) {
		return errUnusable
	}
	return Decode(data[:end], into)
}

// Write replaces a file.
func (f *Folder) Write(name string, value any) error {
	data, err := cbor.Marshal(value)
	if err != nil {
		return err
	}
	if len(data) > maxSize || f.isLinked() || !folderstamp.IsOwnCache(filepath.Dir(f.path)) {
		return errUnusable
	}
	data = binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data))

	f.mu.Lock()
	defer f.mu.Unlock()
	f.isEmpty = false
	if err := os.MkdirAll(f.path, 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(f.path, name), data, 0o600)
}

// Clear deletes all files. It is cheap to repeat. After a failure, the next call tries again.
func (f *Folder) Clear() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.isEmpty && !f.isLinked() {
		if err := os.RemoveAll(f.path); err != nil {
			return err
		}
	}
	f.isEmpty = true
	return nil
}

// KeepOnly deletes the files whose names do not begin with a prefix. It asks for the prefix only if there are files.
func (f *Folder) KeepOnly(prefix func() (string, error)) {
	entries, _ := os.ReadDir(f.path) // usually there is no folder
	if len(entries) == 0 || f.isLinked() {
		return
	}
	wanted, err := prefix()
	for _, entry := range entries {
		if err != nil || !strings.HasPrefix(entry.Name(), wanted) {
			_ = os.Remove(filepath.Join(f.path, entry.Name())) // the next process tries again
		}
	}
}

// EncodeExactly encodes a value, or returns nil if Decode would give another one, as it would for unexported fields that are set.
func EncodeExactly[T any](value T) []byte {
	data, err := cbor.Marshal(value)
	if err != nil || len(data) > maxSize/2 {
		return nil
	}
	var again T
	if err := Decode(data, &again); err != nil || !reflect.DeepEqual(value, again) {
		return nil
	}
	return data
}

// Decode decodes a value with cells. Unlike package wire, it tells a nil slice from an empty one, and so a missing row from one without values.
func Decode(data []byte, into any) error {
	const decimalTag = 4
	tags := cbor.NewTagSet()
	if err := tags.Add(cbor.TagOptions{DecTag: cbor.DecTagRequired}, reflect.TypeFor[decimal.Decimal](), decimalTag); err != nil {
		return err
	}
	options := cbor.DecOptions{
		IntDec: cbor.IntDecConvertSignedOrFail, UTF8: cbor.UTF8DecodeInvalid, MaxArrayElements: maxSize,
		ExtraReturnErrors: cbor.ExtraDecErrorUnknownField,
	}
	mode, err := options.DecModeWithTags(tags)
	if err != nil {
		return err
	}
	return mode.Unmarshal(data, into)
}
