package folderstamp

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const (
	recordFile  = "PLACE"
	stampPrefix = "PLACE-"

	// recordFormat has the stamp's name, the inode number of its directory, its own number, and its time of creation. The directory
	// is there because a backup of hard links shares the stamp itself.
	recordFormat = "%s %d %d %d\n"
	maxStampName = 64
)

// retiredSize is the size to which a stamp is cut when it is replaced. That reaches the hard links in backups, too.
const retiredSize = 1

// interval is the shortest time between two replacements of the stamp, each of which costs two syncs.
const interval = time.Second

// Stamp is the state of the stamp of an open repository. Check and Renew need a Dir.
type Stamp struct {
	Dir   string // of the store; empty if the repository is read-only or not on a disk
	Votes string // the folder that binds a validator's votes; empty if the repository has no folder

	mu       sync.Mutex // guards the following fields and the files; no other lock of the repository is taken under it
	replaced time.Time  // when this process last replaced the stamp before a signature
	outdated bool       // something was signed later than that
}

// A finding is the result of comparing the stamp with its record.
type finding struct {
	recorded    bool
	valid       string // the path of the stamp if this is the original folder, and otherwise empty
	lacksHandle bool   // the valid stamp was made by release 1.1, on a file system where it should have its handle
}

// Create stamps the folder of an empty store.
func (s *Stamp) Create() error {
	if s.Dir == "" {
		return nil
	}
	return s.replace(finding{})
}

// IsCopy reports whether Check would find a copy. It changes nothing.
func (s *Stamp) IsCopy() (bool, error) {
	found, err := s.examine()
	return found.recorded && found.valid == "", err
}

// Check calls mark if the folder was restored or copied, and stamps a folder that has no valid stamp.
func (s *Stamp) Check(mark func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	found, err := s.markIfRestored(mark)
	if err != nil {
		return err
	}
	if found.valid != "" && !found.lacksHandle {
		return nil
	}
	return s.replace(found)
}

// Renew makes all earlier backups of the folder recognisable. First it calls mark if the folder was restored or copied.
func (s *Stamp) Renew(mark func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.outdated = time.Since(s.replaced) < interval
	if s.outdated {
		return nil
	}
	found, err := s.markIfRestored(mark)
	if err != nil {
		return err
	}
	if err := s.replace(found); err != nil {
		return err
	}
	s.replaced = time.Now()
	return nil
}

// Close makes backups recognisable that were taken since the stamp was last replaced.
func (s *Stamp) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !s.outdated {
		return nil
	}
	s.outdated = false
	found, err := s.examine()
	if err != nil || found.valid == "" { // the folder was replaced meanwhile, which the next Check must find
		return err
	}
	return s.replace(found)
}

// markIfRestored calls mark and disowns the saved votes if the folder contradicts its record. The caller holds mu.
func (s *Stamp) markIfRestored(mark func() error) (finding, error) {
	found, err := s.examine()
	if err != nil || found.valid != "" {
		return found, err
	}
	if !found.recorded {
		return found, votesError(s.narrowVotes())
	}
	if err := mark(); err != nil {
		return found, err
	}
	return found, votesError(s.disownVotes())
}

func (s *Stamp) examine() (finding, error) {
	record, err := atomicfile.Read(filepath.Join(s.Dir, recordFile))
	if isMissing(err) {
		return finding{}, nil
	}
	found := finding{recorded: true}
	if err == nil {
		found, err = s.compare(string(record))
	}
	if err != nil && !isMissing(err) {
		return finding{}, fault.MarkOS(fmt.Errorf("checking whether the folder was restored from a backup: %w", err))
	}
	return found, nil
}

// compare compares the folder with its record.
func (s *Stamp) compare(record string) (finding, error) {
	copied := finding{recorded: true}
	var name string
	var dirNumber uint64
	var recorded identity
	_, err := fmt.Sscanf(record, recordFormat, &name, &dirNumber, &recorded.number, &recorded.created)
	if err != nil || !isStampName(name) {
		return copied, nil
	}

	path := filepath.Join(s.Dir, name)
	if recorded.handle, err = readSmallFile(path); err != nil {
		return copied, err
	}
	stamp, err := identify(path)
	if err != nil {
		return copied, err
	}
	dir, err := identify(s.Dir)
	if err != nil {
		return copied, err
	}
	tallies, err := s.tallies()
	if err != nil {
		return copied, err
	}

	isCopy := dir.number != dirNumber || !stamp.isSame(recorded)
	isRolledBack := len(recorded.handle) == retiredSize || len(tallies) > 1
	if isCopy || isRolledBack {
		return copied, nil
	}
	return finding{recorded: true, valid: path, lacksHandle: stamp.needsHandle() && recorded.handle == ""}, nil
}

func isStampName(name string) bool {
	return strings.HasPrefix(name, stampPrefix) && !strings.ContainsAny(name, "/\\\x00") && len(name) <= maxStampName
}

// replace replaces the stamp. The record describes an existing stamp at every step, so a crash raises no alarm.
func (s *Stamp) replace(old finding) error {
	name := stampPrefix + rand.Text()
	if err := s.write(name); err != nil {
		return fault.MarkOS(fmt.Errorf("stamping the folder of the ledger: %w", err))
	}

	if old.valid != "" { // a copy must not retire the stamp that it may share with the original
		if err := os.Truncate(old.valid, retiredSize); err != nil {
			return fault.MarkOS(fmt.Errorf("retiring the stamp of the ledger's folder: %w", err))
		}
	}
	entries, _ := os.ReadDir(s.Dir) // an old stamp that stays is removed the next time
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), stampPrefix) && entry.Name() != name {
			_ = os.Remove(filepath.Join(s.Dir, entry.Name()))
		}
	}
	return nil
}

// write makes a stamp, and then its record.
func (s *Stamp) write(name string) error {
	path := filepath.Join(s.Dir, name)
	if err := createStamp(path); err != nil {
		return err
	}
	stamp, err := identify(path)
	if err != nil {
		return err
	}
	dir, err := identify(s.Dir)
	if err != nil {
		return err
	}
	record := fmt.Appendf(nil, recordFormat, name, dir.number, stamp.number, stamp.created)
	return atomicfile.Replace(filepath.Join(s.Dir, recordFile), record, 0o600)
}

// createStamp makes a file that has its own handle if it needs one. The format of the record has no field for the handle.
func createStamp(path string) (err error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()

	id, err := identify(path)
	if err != nil || !id.needsHandle() {
		return err
	}
	if _, err := file.WriteString(id.handle); err != nil {
		return err
	}
	return file.Sync()
}
