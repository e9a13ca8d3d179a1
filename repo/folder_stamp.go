package repo

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// A folder that was restored from a file backup may lack blocks that its producer has signed since. To recognise such a folder,
// the store's directory holds an empty file, the stamp, and a record of the stamp's name and identity (see fileIdentity).
// A program that copies files cannot give the copy that identity, and a rename keeps it. The stamp is replaced when the producer
// signs, so the record of a backup that is restored over the existing files names a stamp that no longer exists.
//
// A restored folder gets the marks of a clone (see package marks), and the same rules apply to it. A folder without a record was
// last written by a version without stamps, and is trusted.

const (
	stampRecord = "PLACE"
	stampPrefix = "PLACE-"
)

// stampInterval is the shortest time between two replacements of the stamp, each of which costs two syncs.
const stampInterval = time.Second

// folderStamp is the state of the stamp of an open repository. check and renew need a dir.
type folderStamp struct {
	dir string // of the store; empty if the repository is read-only or not on a disk

	mu       sync.Mutex // guards the following fields and the files; no other lock of the repository is taken under it
	replaced time.Time  // when this process last replaced the stamp before a signature
	outdated bool       // something was signed later than that
}

// create stamps the folder of an empty store.
func (s *folderStamp) create() error {
	if s.dir == "" {
		return nil
	}
	return s.replace()
}

// check calls mark if the folder was restored or copied, and stamps a folder that has no valid stamp.
func (s *folderStamp) check(mark func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if valid, err := s.markIfRestored(mark); valid || err != nil {
		return err
	}
	return s.replace()
}

// renew makes all earlier backups of the folder recognisable. First it calls mark if the folder was restored or copied.
func (s *folderStamp) renew(mark func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.outdated = time.Since(s.replaced) < stampInterval; s.outdated {
		return nil
	}
	if _, err := s.markIfRestored(mark); err != nil {
		return err
	}
	if err := s.replace(); err != nil {
		return err
	}
	s.replaced = time.Now()
	return nil
}

// close makes backups recognisable that were taken since the stamp was last replaced.
func (s *folderStamp) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.outdated {
		return nil
	}
	s.outdated = false
	if _, valid, err := s.read(); !valid || err != nil { // the folder was replaced meanwhile, which the next Open must find
		return err
	}
	return s.replace()
}

// markIfRestored compares the stamp with its record, and calls mark if they differ. The caller holds mu.
func (s *folderStamp) markIfRestored(mark func() error) (valid bool, err error) {
	recorded, valid, err := s.read()
	if err != nil || valid || !recorded {
		return valid, err
	}
	return false, mark()
}

// read reports whether there is a record, and whether it describes the stamp.
func (s *folderStamp) read() (recorded, valid bool, err error) {
	record, err := atomicfile.Read(filepath.Join(s.dir, stampRecord))
	if recorded = err == nil; recorded {
		name, _, _ := strings.Cut(string(record), " ")
		if !strings.HasPrefix(name, stampPrefix) || strings.ContainsAny(name, "/\\\x00") || len(name) > 64 {
			return true, false, nil
		}
		var now string
		now, err = s.describe(name)
		valid = err == nil && now == string(record)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, false, fault.MarkOS(fmt.Errorf("checking whether the folder was restored from a backup: %w", err))
	}
	return recorded, valid, nil
}

// describe returns the record for a stamp. It includes the directory, because a backup of hard links shares the stamp itself.
func (s *folderStamp) describe(name string) (string, error) {
	dir, _, err := fileIdentity(s.dir)
	if err != nil {
		return "", err
	}
	number, created, err := fileIdentity(filepath.Join(s.dir, name))
	return fmt.Sprintf("%s %d %d %d\n", name, dir, number, created), err
}

// replace replaces the stamp. The record describes an existing stamp at every step, so a crash raises no alarm.
func (s *folderStamp) replace() error {
	name, record := stampPrefix+rand.Text(), ""
	err := os.WriteFile(filepath.Join(s.dir, name), nil, 0o600)
	if err == nil {
		record, err = s.describe(name)
	}
	if err == nil {
		err = atomicfile.Replace(filepath.Join(s.dir, stampRecord), []byte(record), 0o600)
	}
	if err != nil {
		return fault.MarkOS(fmt.Errorf("stamping the folder of the ledger: %w", err))
	}
	entries, _ := os.ReadDir(s.dir) // an old stamp that stays is removed the next time
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), stampPrefix) && e.Name() != name {
			_ = os.Remove(filepath.Join(s.dir, e.Name()))
		}
	}
	return nil
}
