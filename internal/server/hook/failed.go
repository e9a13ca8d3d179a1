package hook

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Failed is an event that is tried again later. Without an Error, its first attempt has not ended.
type Failed struct {
	After string    `json:"after"`         // the position before the event
	Next  time.Time `json:"next,omitzero"` // when it is tried again
	Trial
}

// failedEvents is the folder with the failed events of a hook. Each event has a numbered file, so a failure costs the same
// however many events wait.
type failedEvents struct {
	dir     string
	dropped int // see Hook.Dropped
}

func failedOf(dir string, h Hook) failedEvents {
	return failedEvents{filepath.Join(dir, folder, h.Name, "failed-"+filepath.Base(h.ID)), h.Dropped}
}

func (f failedEvents) file(number int) string {
	return filepath.Join(f.dir, fmt.Sprint(number, ".json"))
}

// numbers returns the numbers of the events that wait, and of those that the user has skipped, in ascending order.
func (f failedEvents) numbers() (waiting, skipped []int, err error) {
	entries, err := os.ReadDir(f.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // the folder is made at the first failure
		return nil, nil, fault.MarkOS(fmt.Errorf("reading the failed events: %w", err))
	}
	var all []int
	for _, e := range entries {
		if n, err := strconv.Atoi(strings.TrimSuffix(e.Name(), ".json")); err == nil {
			all = append(all, n)
		}
	}
	slices.Sort(all)
	first, _ := slices.BinarySearch(all, f.dropped+1)
	return all[first:], all[:first], nil
}

// put stores an event. It waits for the disk, because the hook's position then moves past the event.
func (f failedEvents) put(number int, x Failed) error {
	if err := os.Mkdir(f.dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("storing a failed event: %w", err)
	}
	return write(f.file(number), x)
}
