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
)

// Failed is an event that is tried again later.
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

// all returns the numbers of all files, in ascending order.
func (f failedEvents) all() (numbers []int) {
	entries, _ := os.ReadDir(f.dir) // the folder is made at the first failure
	for _, e := range entries {
		if n, err := strconv.Atoi(strings.TrimSuffix(e.Name(), ".json")); err == nil {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers
}

// numbers returns the numbers of the events that the user has not skipped, in ascending order.
func (f failedEvents) numbers() []int {
	return slices.DeleteFunc(f.all(), func(n int) bool { return n <= f.dropped })
}

// drop deletes the events that the user has skipped.
func (f failedEvents) drop() {
	for _, n := range f.all() {
		if n <= f.dropped {
			_ = os.Remove(f.file(n)) // a file that stays is ignored
		}
	}
}

// put stores an event. It waits for the disk, because the hook's position then moves past the event.
func (f failedEvents) put(number int, x Failed) error {
	if err := os.Mkdir(f.dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("storing a failed event: %w", err)
	}
	return write(f.file(number), x)
}
