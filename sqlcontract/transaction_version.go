package sqlcontract

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// A transaction has version 2 if it has anything that version 1 of the format does not allow: a cell of the new types, more
// arguments, more bytes, a Reservation, a proposal or row changes. The fields are the same. Only engine 2 runs it, and a program that knows only version 1 calls it newer
// instead of malformed. All other transactions keep version 1, so they can run on both engines.

// maxArguments1 bounds the arguments of a transaction of version 1.
const maxArguments1 = 1024

// plainSeal is the size in bytes of the seal of a single key.
const plainSeal = 105

// versionOf returns the version that a new transaction needs. size is the length of its header and arguments. Its signatures are
// not known yet, and count as one.
func versionOf(h *Header, args map[string]any, size int) uint64 {
	if size+plainSeal > h.maxSize1() || checkArguments1(h, args) != nil || h.HasReservation() || h.ProposedTo() != "" || args[RowsArg] != nil {
		return 2
	}
	return 1
}

// maxSize1 returns the size of the largest transaction of version 1 with such a header, in bytes.
func (h *Header) maxSize1() int {
	switch {
	case h.IsRevert():
		return maxTransaction + MaxPatch
	case h.Kind == KindDeploy:
		return maxTransaction + MaxModules
	}
	return maxTransaction
}

// checkArguments1 refuses arguments that version 1 does not allow.
func checkArguments1(h *Header, args map[string]any) error {
	if len(args) > maxArguments1 {
		return fmt.Errorf("it has %d arguments, but at most %d are allowed", len(args), maxArguments1)
	}
	for name, v := range args {
		if !wire.Basic(v) {
			return fmt.Errorf("argument %s is neither INTEGER, TEXT, BLOB nor NULL", name)
		}
	}
	if !h.IsRevert() || args == nil {
		return nil
	}
	rows, _ := PatchOf(args) // checkRevert refuses what cannot be decoded
	for i, r := range rows {
		if newKey(r.Key) || slices.ContainsFunc(r.Cells, func(c PatchCell) bool { return newCells(c.Old, c.New) }) {
			return fmt.Errorf("row %d of a patch has a value that is neither INTEGER, TEXT, BLOB nor NULL", i)
		}
	}
	return nil
}

// checkVersion refuses a transaction that the engine of the block cannot run. The error names what needs engine 2.
func (s *Session) checkVersion(tx VerifiedTransaction) error {
	if tx.header.Version == 1 || !s.block.hashesWork() {
		return nil
	}
	const next = "An admin can upgrade the ledger: aergo migrate"
	why := checkArguments1(&tx.header, tx.args)
	if why == nil && tx.header.HasReservation() {
		why = errors.New("it reserves generated keys")
	} else if why == nil && tx.args[RowsArg] != nil {
		why = errors.New("it has row changes")
	} else if why == nil {
		why = fmt.Errorf("it has %d bytes, %d are allowed", tx.size(), tx.header.maxSize1())
	}
	return fault.New(fault.NeedsEngine2, next, "transaction %s needs engine 2, and this ledger has engine 1: %v", tx.id.Short(), why)
}

// encodeArguments gives the canonical CBOR map of arguments.
func encodeArguments(kind TransactionKind, args map[string]any) ([]byte, error) {
	if args == nil {
		args = map[string]any{}
	}
	if len(args) > maxArguments2 {
		return nil, fault.New(fault.ArgumentMismatch, "Pass fewer arguments, or split the work into several transactions.", "a transaction has at most %d arguments, not %d", maxArguments2, len(args))
	}
	for name, v := range args {
		if !wire.IsCell(v) {
			return nil, fault.New(fault.ArgumentMismatch, "Arguments are numbers, texts, BLOBs, booleans or NULL.", "argument %s has type %T, which a ledger cannot store", name, v)
		}
		if length(v) > MaxValue && kind != KindPatch && name != RowsArg { // a patch has many values in one argument
			return nil, fault.New(fault.TransactionLimit, "Store it as a file: aergo put FILE PATH", "argument %s has %d bytes, but a text or BLOB can have at most %d MiB (%d bytes)", name, length(v), MaxValue>>20, MaxValue)
		}
	}
	b, err := wire.Marshal(args)
	if err != nil {
		return nil, fmt.Errorf("encoding arguments: %w", err)
	}
	return b, nil
}

// checkArguments refuses arguments that the version of the header does not allow.
func (h *Header) checkArguments(args map[string]any) error {
	if h.Version == 1 {
		return checkArguments1(h, args)
	}
	if len(args) > maxArguments2 {
		return fmt.Errorf("it has %d arguments, but at most %d are allowed", len(args), maxArguments2)
	}
	return txformat.CheckCells(slices.Collect(maps.Values(args)))
}

// newCells tells whether one of the cells has a type that engine 1 lacks.
func newCells(cells ...any) bool {
	return slices.ContainsFunc(cells, func(v any) bool { return !wire.Basic(v) })
}

// newKey is newCells for a state key.
func newKey(key []byte) bool {
	cells, _ := wire.DecodeKey(key)
	return newCells(cells...)
}

// newValue tells whether the value of a row has a cell or a length that engine 1 does not allow.
func newValue(value []byte) bool {
	const firstBytes = "\xc4\xf4\xf5\xfb" // of a decimal, false, true and a float
	if len(value) > maxRowValue {
		return true
	}
	if !slices.ContainsFunc([]byte(firstBytes), func(b byte) bool { return bytes.IndexByte(value, b) >= 0 }) {
		return false
	}
	cells, _ := wire.DecodeRow(value)
	return newCells(cells...)
}

// newRows tells whether a block of engine 1 cannot have one of the changes.
func newRows(rows []RowChange) bool {
	return slices.ContainsFunc(rows, func(r RowChange) bool { return newKey(r.Key) || newValue(r.New) })
}

// newOutput is newCells for the returned rows and the events of a receipt.
func newOutput(o Output) bool {
	return slices.ContainsFunc(o.Rows, func(row []any) bool { return newCells(row...) }) ||
		slices.ContainsFunc(o.Events, func(e Event) bool { return newCells(e.Values...) })
}
