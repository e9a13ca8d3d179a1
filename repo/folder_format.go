package repo

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// folderFormat is the content of the file .aergo/format in the folder of a ledger that has engine 2 or an encrypted bucket.
// Version 1 of the program does not open a folder with that file.
const folderFormat = "2"

// packedFormat replaces folderFormat before the store gets its first packed list, which releases before 1.3 cannot read.
const packedFormat = "3"

func formatFile(dir string) string { return filepath.Join(dir, metaDir, "format") }

// checkFormat refuses a folder that a later version has marked.
func (r *Repository) checkFormat() error {
	_, err := readFormat(r.dir)
	return err
}

// readFormat returns the format of a folder, which is empty if the folder is not marked.
func readFormat(dir string) (string, error) {
	content, err := os.ReadFile(formatFile(dir))
	switch format := string(bytes.TrimSpace(content)); {
	case errors.Is(err, os.ErrNotExist):
		return "", nil
	case err != nil:
		return "", fault.MarkOS(fmt.Errorf("reading the format of the folder: %w", err))
	case format != folderFormat && format != packedFormat:
		return "", fault.Unknown("folder format", fmt.Sprintf("%.20q", format))
	default:
		return format, nil
	}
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
	return raiseFormat(r.dir, folderFormat)
}

// formatRaiser returns the objectstore.Options.BeforePacking of a folder.
func formatRaiser(dir string) func() error {
	var isRaised atomic.Bool
	return func() error {
		if isRaised.Load() {
			return nil
		}
		err := raiseFormat(dir, packedFormat)
		isRaised.Store(err == nil)
		return err
	}
}

// raisingFormat keeps one goroutine from lowering the format that another has just written.
var raisingFormat sync.Mutex

// raiseFormat marks a folder with a format, unless it has that one or a later one.
func raiseFormat(dir, format string) error {
	raisingFormat.Lock()
	defer raisingFormat.Unlock()
	present, err := readFormat(dir)
	if err != nil || present >= format {
		return err
	}

	if err := atomicfile.Replace(formatFile(dir), []byte(format+"\n"), 0o600); err != nil {
		return fault.MarkOS(fmt.Errorf("marking the format of the folder: %w", err))
	}
	return nil
}
