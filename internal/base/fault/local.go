package fault

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"runtime"
	"syscall"
)

// localError marks an error of this machine: a full disk, too little memory, damaged bytes, a bug. It says nothing about a ledger
// or its authors, so it must never count as a verdict. Therefore New keeps the code of a local failure, and Of finds no fault around it.
type localError struct {
	id, next string
	error
}

func (t *localError) Unwrap() error { return t.error }
func (t *localError) Code() string  { return t.id }
func (t *localError) Hint() string  { return t.next }

func (t *localError) Is(target error) bool { return matches(t.id, target) }

// As lets [errors.As] find an [Error] with the code of the failure.
func (t *localError) As(target any) bool {
	e, ok := target.(**Error)
	if ok {
		*e = Shown(t)
	}
	return ok
}

// IsLocalFailure reports whether err's tree has an error of this machine, or one that says that
// the work was cancelled.
func IsLocalFailure(err error) bool {
	return findLocalError(err) != nil || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

func findLocalError(err error) *localError {
	t, _ := errors.AsType[*localError](err)
	return t
}

// Mark marks err as a local failure, with a code and a next step. If err is nil or already marked, Mark returns it unchanged.
func Mark(err error, id, next string) error {
	if err == nil || findLocalError(err) != nil {
		return err
	}
	return &localError{id, next, err}
}

// ErrClosed is in the chain of each error of Closed.
var ErrClosed = errors.New("closed")

// Closed returns the error for the use of something after its Close, such as "the store". It is a local failure,
// because it says nothing about the work that was refused.
func Closed(what string) error {
	return Mark(fmt.Errorf("%s is %w", what, ErrClosed), LocalFailure, "Open it again, or close it after its last use.")
}

// DiskFull reports whether an error of the operating system says that a disk or a quota is used up.
func DiskFull(err error) bool {
	const handleDiskFull, diskFull = syscall.Errno(39), syscall.Errno(112) // Windows never returns ENOSPC
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) ||
		runtime.GOOS == "windows" && (errors.Is(err, handleDiskFull) || errors.Is(err, diskFull))
}

// ReaderGone reports whether a write has failed because the reader of a pipe has ended.
func ReaderGone(err error) bool {
	const brokenPipe, noData, notConnected = syscall.Errno(109), syscall.Errno(232), syscall.Errno(233) // Windows never returns EPIPE
	return errors.Is(err, syscall.EPIPE) || runtime.GOOS == "windows" && (errors.Is(err, brokenPipe) || errors.Is(err, noData) || errors.Is(err, notConnected))
}

// MarkOS marks an error of the operating system as a local failure. The error decides the code and
// what to do next.
func MarkOS(err error) error {
	switch {
	case DiskFull(err):
		return Mark(err, DiskUnwritable, "Free some space on this disk and try again. Everything that was confirmed is stored.")
	case errors.Is(err, syscall.EROFS):
		return Mark(err, DiskUnwritable, "Copy the ledger to a folder that you can write to.")
	case errors.Is(err, fs.ErrPermission):
		return Mark(err, DiskUnwritable, "Run this as the user who owns the folder, or work on a copy.")
	}
	return Mark(err, LocalFailure, "Check the disk and the memory of this machine and try again. Everything that was confirmed is stored.")
}

// Shown returns the local failure or the fault in err in the form for people, or nil if there
// is neither.
func Shown(err error) *Error {
	if t := findLocalError(err); t != nil {
		return &Error{ID: t.id, What: err.Error(), Next: t.next, Err: err}
	}
	return Of(err)
}
