package repo

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// folderFormat is the content of the file .aergo/format in the folder of a ledger that has engine 2 or an encrypted bucket.
// Version 1 of the program does not open a folder with that file.
const folderFormat = "2"

func formatFile(dir string) string { return filepath.Join(dir, metaDir, "format") }

// checkFormat refuses a folder that a later version has marked.
func (r *Repository) checkFormat() error {
	format, err := os.ReadFile(formatFile(r.dir))
	switch format = bytes.TrimSpace(format); {
	case errors.Is(err, os.ErrNotExist):
		return nil
	case err != nil:
		return fault.MarkOS(fmt.Errorf("reading the format of the folder: %w", err))
	case string(format) != folderFormat:
		return fault.Unknown("folder format", fmt.Sprintf("%.20q", format))
	}
	return nil
}

// markFormat marks the folder if its ledger has left engine 1. Call it before another program can open the store. If the process
// dies first, version 1 still refuses every block of engine 2 as newer.
func (r *Repository) markFormat() error {
	if r.stamp.Dir == "" || r.ledger.DD() == nil { // the store is in memory or read-only, or has no ledger
		return nil
	}
	if _, err := os.Stat(formatFile(r.dir)); err == nil {
		return nil
	}
	if engine, err := r.ledger.CurrentEngine(); err != nil || engine < 2 {
		return nil // whoever needed the directory has reported the error
	}
	return writeFormat(r.dir)
}

func writeFormat(dir string) error {
	if err := atomicfile.Replace(formatFile(dir), []byte(folderFormat+"\n"), 0o600); err != nil {
		return fault.MarkOS(fmt.Errorf("marking the format of the folder: %w", err))
	}
	return nil
}
