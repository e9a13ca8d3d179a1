package repo

import "github.com/aergo-git/aergo-git/internal/base/fault"

// Error is the type of all errors that have a code. Get it with [errors.As]:
//
//	if e, ok := errors.AsType[*repo.Error](err); ok {
//		log.Println(e.Code(), e.Error(), e.Hint())
//	}
//
// Code returns the stable code, such as "AG0410"; docs/reference/errors.md lists them. Hint says what to do next, or is empty.
type Error = fault.Error

// Each of these errors stands for a class of codes. Test for them with [errors.Is].
var (
	ErrInvalid      error = fault.ClassUsage        // an argument or a query is not valid
	ErrNotFound     error = fault.ClassNotFound     // there is no such ledger, branch, revision, table or file
	ErrSource       error = fault.ClassSource       // the source of a contract does not compile
	ErrRefused      error = fault.ClassRefused      // a contract or the engine has refused a transaction
	ErrDenied       error = fault.ClassDenied       // the account or key lacks a right
	ErrVerification error = fault.ClassVerification // data is forged, damaged, or of another version
	ErrConflict     error = fault.ClassConflict     // the operation conflicts with the present state
	ErrNetwork      error = fault.ClassNetwork      // another server cannot be reached, or does not answer properly
	ErrLocal        error = fault.ClassLocal        // this machine has failed, for example its disk
)

// Each of these errors stands for one code that programs often handle. It also matches the error of its class.
var (
	ErrNoLedger      error = fault.Code(fault.NoLedger)             // the folder has no ledger
	ErrLocked        error = fault.Code(fault.LedgerLocked)         // another process has the ledger open
	ErrDuplicate     error = fault.Code(fault.UniqueViolation)      // a row with this key exists already
	ErrSerialization error = fault.Code(fault.SerializationFailure) // run the transaction again, from its beginning
)

// Each of these errors says that something was used after its end.
var (
	// ErrClosed says that a Repository or a Writer is closed.
	ErrClosed = fault.ErrClosed
	// ErrTxDone says that a Transaction has ended, by Commit or Rollback.
	ErrTxDone error = fault.New(fault.NoActiveTransaction, "Begin another transaction.", "the transaction has ended")
)
