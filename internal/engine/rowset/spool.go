package rowset

import (
	"fmt"
	"os"

	"github.com/aergo-git/aergo-git/internal/base/tempdir"
)

// A spool is a temporary file for changes that would take too much memory. The system deletes it when it is closed, which the garbage
// collector does at the latest.
type spool struct {
	file *os.File
	size int64
}

// An extent is a part of a spool. The zero value is none.
type extent struct {
	spool *spool
	at    int64
	size  int
}

func newSpool() (*spool, error) {
	file, err := tempdir.File()
	if err != nil {
		return nil, fmt.Errorf("making a temporary file for changed rows: %w", err)
	}
	return &spool{file: file}, nil
}

func (s *spool) append(data []byte) (extent, error) {
	if _, err := s.file.WriteAt(data, s.size); err != nil {
		return extent{}, fmt.Errorf("writing changed rows to a temporary file: %w", err)
	}
	written := extent{s, s.size, len(data)}
	s.size += int64(len(data))
	return written, nil
}

// read returns the bytes in new memory.
func (e extent) read() ([]byte, error) {
	data := make([]byte, e.size)
	if _, err := e.spool.file.ReadAt(data, e.at); err != nil {
		return nil, fmt.Errorf("reading changed rows from a temporary file: %w", err)
	}
	return data, nil
}
