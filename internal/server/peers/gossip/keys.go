package gossip

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/hashicorp/memberlist"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitignore"
)

// keySize is that of AES-256.
const keySize = 32

// keyFile is the file of a new key.
const keyFile = `# Machines that have one of these keys find each other: aergo serve --gossip-key FILE
# The first key encrypts, and all decrypt. To replace it while the machines run, make a new one with
# openssl rand -base64 32. Write it below the old one on every machine, then above it on every machine,
# then remove the old one. Wait a minute before each of these steps.
%s
`

// MakeKeys makes a file with a new key, which only its owner can read. made is false if there is such a file.
func MakeKeys(file string) (made bool, err error) {
	key := make([]byte, keySize)
	_, _ = rand.Read(key) // it never fails
	return WriteKey(file, key)
}

// WriteKey is MakeKeys with the key of another machine.
func WriteKey(file string, key []byte) (made bool, err error) {
	if err := gitignore.File(file); err != nil {
		return false, fault.MarkOS(err)
	}
	err = atomicfile.Create(file, fmt.Appendf(nil, keyFile, base64.StdEncoding.EncodeToString(key)), 0o600)
	if errors.Is(err, fs.ErrExist) {
		return false, nil
	}
	if err != nil {
		return false, fault.New(fault.DiskUnwritable, "", "the gossip key cannot be written: %w", err)
	}
	return true, nil
}

// readKeys reads a file with a key on each line.
func readKeys(file string) (keys [][]byte, err error) {
	info, err := os.Stat(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fault.New(fault.NoSuchObject, "Copy the file from a machine that has it. The first machine makes it: aergo serve --gossip-key FILE, without --join", "there is no gossip key in %s", file)
	}
	if err == nil && runtime.GOOS != "windows" && info.Mode().IsRegular() && info.Mode().Perm()&0o077 != 0 {
		return nil, fault.New(fault.InvalidValue, "Protect the key with: chmod 600 "+file, "the gossip key %s has mode %04o: other users of this machine can read or change it, so it was not used", file, info.Mode().Perm())
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fault.New(fault.FileAccess, "", "the gossip key cannot be read: %w", err)
	}
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		key, err := base64.StdEncoding.DecodeString(line)
		if err != nil || len(key) != keySize {
			return nil, fault.New(fault.InvalidValue, "To make one: openssl rand -base64 32", "a line of %s is not a gossip key: it must have %d bytes in base64", file, keySize)
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, fault.New(fault.InvalidValue, "To make one: openssl rand -base64 32", "%s has no gossip key", file)
	}
	return keys, nil
}

// install sets the keys of ring, in this order, and tells whether they changed. It only ever removes the last key of the ring:
// to remove another key, memberlist would modify a list that it reads concurrently for decryption.
func install(ring *memberlist.Keyring, keys [][]byte) (changed bool, err error) {
	was := ring.GetKeys()
	if err := errors.Join(ring.AddKey(keys[0]), ring.UseKey(keys[0])); err != nil {
		return false, err
	}
	now, same := ring.GetKeys(), 0
	for same < min(len(now), len(keys)) && bytes.Equal(now[same], keys[same]) {
		same++
	}
	for _, key := range slices.Backward(now[same:]) {
		err = errors.Join(err, ring.RemoveKey(key))
	}
	for _, key := range keys[same:] {
		err = errors.Join(err, ring.AddKey(key))
	}
	return !slices.EqualFunc(was, ring.GetKeys(), bytes.Equal), err
}
