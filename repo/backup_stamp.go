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

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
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

// backupStamp is the state of the stamp of an open repository.
type backupStamp struct {
	dir string // of the store; empty if the repository is read-only or not on a disk

	mu       sync.Mutex // guards the following fields and the files; no other lock of the repository is taken under it
	replaced time.Time  // when this process last replaced the stamp before a signature
	outdated bool       // something was signed later than that
}

// stampNew stamps the folder of an empty store.
func (r *Repository) stampNew() error {
	if r.stamp.dir == "" {
		return nil
	}
	return r.stamp.replace()
}

// checkStamp marks the branches and the directory if the folder was restored or copied, and stamps a folder that has no valid stamp.
func (r *Repository) checkStamp() error {
	p := &r.stamp
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dir == "" || r.ledger.Store().Writable() != nil || r.ledger.Store().Lost() != nil {
		return nil
	}
	if valid, err := r.markIfRestored(); valid || err != nil {
		return err
	}
	return p.replace()
}

// beforeSigning makes all earlier backups of the folder recognisable. Call it before reading marks.MayBeStale.
func (r *Repository) beforeSigning() error {
	p := &r.stamp
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dir == "" || r.ledger.Store().Writable() != nil {
		return nil
	}
	if p.outdated = time.Since(p.replaced) < stampInterval; p.outdated {
		return nil
	}
	if _, err := r.markIfRestored(); err != nil {
		return err
	}
	if err := p.replace(); err != nil {
		return err
	}
	p.replaced = time.Now()
	return nil
}

// closeStamp makes backups recognisable that were taken since the stamp was last replaced.
func (r *Repository) closeStamp() error {
	p := &r.stamp
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.outdated {
		return nil
	}
	p.outdated = false
	if _, valid, err := p.read(); !valid || err != nil { // the folder was replaced meanwhile, which the next Open must find
		return err
	}
	return p.replace()
}

// markIfRestored compares the stamp with its record. If they differ, it marks all branches and the directory as copied, and makes
// the validators of this folder forget the folder's identity. The caller holds backupStamp.mu.
func (r *Repository) markIfRestored() (valid bool, err error) {
	recorded, valid, err := r.stamp.read()
	if err != nil || valid || !recorded {
		return valid, err
	}
	if _, kept, err := readBucketConfig(r.dir); kept || err != nil { // the bucket has the newest blocks, and admits only one writer
		return false, err
	}
	if err := os.RemoveAll(r.votesDir()); err != nil {
		return false, fault.MarkOS(err)
	}
	store := r.ledger.Store()
	records, err := branch.Branches(store)
	if err != nil {
		return false, err
	}
	return false, store.Update(func(b objectstore.Batch) error {
		for _, rec := range records {
			if err := marks.SetRestored(b, store, rec.ID); err != nil {
				return err
			}
		}
		return errors.Join(marks.SetRestored(b, store, r.ledger.ID()), r.cursors.Copied(b))
	})
}

// read reports whether there is a record, and whether it describes the stamp.
func (p *backupStamp) read() (recorded, valid bool, err error) {
	record, err := atomicfile.Read(filepath.Join(p.dir, stampRecord))
	if recorded = err == nil; recorded {
		name, _, _ := strings.Cut(string(record), " ")
		if !strings.HasPrefix(name, stampPrefix) || strings.ContainsAny(name, "/\\\x00") || len(name) > 64 {
			return true, false, nil
		}
		var now string
		now, err = p.describe(name)
		valid = err == nil && now == string(record)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, false, fault.MarkOS(fmt.Errorf("checking whether the folder was restored from a backup: %w", err))
	}
	return recorded, valid, nil
}

// describe returns the record for a stamp. It includes the directory, because a backup of hard links shares the stamp itself.
func (p *backupStamp) describe(name string) (string, error) {
	dir, _, err := fileIdentity(p.dir)
	if err != nil {
		return "", err
	}
	number, created, err := fileIdentity(filepath.Join(p.dir, name))
	return fmt.Sprintf("%s %d %d %d\n", name, dir, number, created), err
}

// replace replaces the stamp. The record describes an existing stamp at every step, so a crash raises no alarm.
func (p *backupStamp) replace() error {
	name, record := stampPrefix+rand.Text(), ""
	err := os.WriteFile(filepath.Join(p.dir, name), nil, 0o600)
	if err == nil {
		record, err = p.describe(name)
	}
	if err == nil {
		err = atomicfile.Replace(filepath.Join(p.dir, stampRecord), []byte(record), 0o600)
	}
	if err != nil {
		return fault.MarkOS(fmt.Errorf("stamping the folder of the ledger: %w", err))
	}
	entries, _ := os.ReadDir(p.dir) // an old stamp that stays is removed the next time
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), stampPrefix) && e.Name() != name {
			_ = os.Remove(filepath.Join(p.dir, e.Name()))
		}
	}
	return nil
}
