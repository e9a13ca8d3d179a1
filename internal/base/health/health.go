// Package health keeps the errors of background work, which has no caller to return them to.
//
//	board := &health.Board{Log: log}
//	board.Report("deleting old previews", err) // after every attempt; nil clears the problem
//	go board.Mirror(store.Failed).Watch(ctx)   // for work that keeps a board of its own
//	err := board.Err()                         // for the health check
//	problems := health.Of(err)                 // for aergo status
//
// A board logs a problem when it begins, when its cause changes and when it ends, however often the work is retried.
// Work that reports an error must try again by itself, or the problem would never clear.
package health

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// The tasks without which a ledger with a bucket cannot commit.
const (
	ReadingStore = "reading the store"
	WritingStore = "writing to the store"
)

// Problem is a task whose last attempt has failed.
type Problem struct {
	Ledger string    `json:"ledger,omitempty"` // the place of the ledger on a host; empty for a task of the whole server
	Task   string    `json:"task"`             // such as "reading the store"
	Code   string    `json:"code,omitempty"`
	What   string    `json:"error"`
	Next   string    `json:"next,omitempty"`
	Since  time.Time `json:"since,omitzero"` // the first of the failed attempts
}

// Failure returns the problem of a task that has failed with err.
func Failure(task string, err error) Problem {
	p := Problem{Task: task, What: err.Error()}
	if f := fault.Shown(err); f != nil {
		p.Code, p.Next = f.ID, f.Next
	}
	return p
}

// Error implements error.
func (p Problem) Error() string {
	return strings.TrimPrefix(p.Ledger+": "+p.Task+" fails: "+p.What, ": ")
}

// Of returns the problems that are joined in err. Any other error becomes a problem without a specific task.
func Of(err error) (list []Problem) {
	switch e := err.(type) {
	case nil:
	case Problem:
		list = append(list, e)
	case interface{ Unwrap() []error }:
		for _, err := range e.Unwrap() {
			list = append(list, Of(err)...)
		}
	default:
		list = append(list, Failure("background work", err))
	}
	return list
}

// In assigns the problems in err to a ledger of a host.
func In(ledger string, err error) error {
	list := Of(err)
	for i := range list {
		list[i].Ledger = ledger
	}
	return join(list)
}

func join(list []Problem) error {
	errs := make([]error, len(list))
	for i, p := range list {
		errs[i] = p
	}
	return errors.Join(errs...)
}

// Board has the current problems of some tasks. The zero value is ready for use. It is safe for concurrent use.
type Board struct {
	Log *slog.Logger // nil: nothing is logged
	// Save stores the problems after each change, so that Load can restore them in a later process. It may be nil.
	Save func(data []byte) error

	mu       sync.Mutex
	problems map[key]Problem
}

// InFile returns a board that is stored in a file, with the problems that an earlier process has left there.
func InFile(path string) *Board {
	b := &Board{Save: func(data []byte) error { return atomicfile.Replace(path, data, 0o600) }}
	if data, err := atomicfile.Read(path); err == nil { // otherwise the next attempt finds the problem again
		b.Load(data)
	}
	return b
}

type key struct{ ledger, task string }

func (p Problem) key() key { return key{p.Ledger, p.Task} }

// Report records the result of an attempt at a task. An attempt that was canceled has no result.
func (b *Board) Report(task string, err error) { b.ReportIn("", task, err) }

// ReportIn is Report for a task of one ledger of a host.
func (b *Board) ReportIn(ledger, task string, err error) {
	if err == nil {
		b.clear(key{ledger, task})
	} else if !errors.Is(err, context.Canceled) {
		p := Failure(task, err)
		p.Ledger = ledger
		b.set(p)
	}
}

// varying matches the words that differ between two attempts that fail for the same cause: ports, times, counts and ids.
var varying = regexp.MustCompile(`\S*\d\S*`)

func (p Problem) cause() string { return p.Code + varying.ReplaceAllString(p.What, "") }

func (b *Board) set(p Problem) {
	b.mu.Lock()
	defer b.mu.Unlock()
	old, known := b.problems[p.key()]
	p.Since = cmp.Or(old.Since, p.Since, time.Now().UTC())
	if b.problems == nil {
		b.problems = map[key]Problem{}
	}
	b.problems[p.key()] = p
	if !known || old.cause() != p.cause() {
		b.changed(p, slog.LevelError, " fails", "error", p.What)
	}
}

func (b *Board) clear(k key) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if old, known := b.problems[k]; known {
		delete(b.problems, k)
		b.changed(old, slog.LevelInfo, " no longer fails")
	}
}

// changed logs and saves a change. The caller holds mu.
func (b *Board) changed(p Problem, level slog.Level, state string, args ...any) {
	if p.Ledger != "" {
		args = append(args, "place", p.Ledger)
	}
	if b.Save != nil {
		data, err := json.Marshal(b.sorted())
		if err == nil {
			err = b.Save(data)
		}
		if err != nil { // this process still knows the problem
			args = append(args, "not saved", err)
		}
	}
	if b.Log != nil {
		b.Log.Log(context.Background(), level, p.Task+state, args...)
	}
}

func (b *Board) sorted() []Problem {
	return slices.SortedFunc(maps.Values(b.problems), func(p, q Problem) int {
		return cmp.Or(cmp.Compare(p.Ledger, q.Ledger), cmp.Compare(p.Task, q.Task))
	})
}

// Load restores the problems that Save has stored. It drops data that a crash has cut short, since a task that still fails
// reports that again.
func (b *Board) Load(data []byte) {
	var list []Problem
	if json.Unmarshal(data, &list) != nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.problems = map[key]Problem{}
	for _, p := range list {
		b.problems[p.key()] = p
	}
}

// Failing reports whether the last attempt at a task has failed.
func (b *Board) Failing(task string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, failing := b.problems[key{task: task}]
	return failing
}

// Err joins the current problems. It returns nil if there are none.
func (b *Board) Err() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return join(b.sorted())
}
