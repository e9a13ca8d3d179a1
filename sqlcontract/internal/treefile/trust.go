package treefile

import (
	"bufio"
	"errors"
	"io"
	"os"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// smallFile is the size up to which Open always checks all pages. That takes less than a millisecond, and no statement meets the damage.
const smallFile = 1 << 20

var errUntrusted = errors.New("the file does not match its checksums")

// A place is a hash of the machine's boot and of a file's device and inode. While it stays the same, the operating system has kept all
// writes of a killed process. It is zero if the system does not name its boot.
type place [32]byte

// trustedRecord returns the record of a file that may be opened, and whether its stamp is outdated. The package comment has the rules.
func trustedRecord(path string) (r record, outdated bool, err error) {
	info, err := statRegular(path)
	if err != nil {
		return r, false, err
	}
	if r, err = readRecord(path); err != nil {
		return r, false, err
	}
	now := stampOf(info)
	if err := r.checkLogs(path, now.Place); err != nil {
		return r, false, err
	}

	outdated = now != r.stamp
	if outdated || now.Size <= smallFile {
		err = r.checkPages(path)
	}
	return r, outdated, err
}

// checkLogs refuses the files beside a database from which SQLite would read pages that the record does not cover.
func (r *record) checkLogs(path string, here place) error {
	for _, suffix := range foreignSuffixes {
		if _, err := os.Lstat(path + suffix); !errors.Is(err, os.ErrNotExist) {
			return errors.Join(errUntrusted, err)
		}
	}

	header, err := readLogHeader(path)
	if err != nil {
		return err
	}
	keptAllWrites := here != place{} && here == r.Place
	if header != r.log || header != (logHeader{}) && !keptAllWrites {
		return errUntrusted
	}
	return nil
}

// checkPages checks all pages that SQLite would read from the file, and not from its log.
func (r *record) checkPages(path string) error {
	transactions, err := readTransactions(path, r.log)
	if err != nil {
		return err
	}
	logged := map[int64]bool{}
	for _, pages := range transactions {
		for _, number := range pages {
			logged[number] = true
		}
	}

	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	pages, page := bufio.NewReaderSize(file, 64*sqlite.PageSize), make([]byte, sqlite.PageSize)
	for number, want := range r.sums {
		if _, err := io.ReadFull(pages, page); err != nil {
			return errors.Join(errUntrusted, err)
		}
		if !logged[int64(number)] && checksum(page) != want {
			return errUntrusted
		}
	}
	return nil
}
