package sqlcontract

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/function"
	"github.com/aergo-git/aergo-git/internal/engine/wasm"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// Error codes about functions.
const (
	codeFunctionFailed = fault.FunctionFailed    // text: the function, and why
	codeNotLoaded      = fault.FunctionNotLoaded // of a deploy; text: the function
)

// stepsPerCost converts between the steps of a module and the meter's 1/64 units.
const stepsPerCost = wasm.StepsPerGas / gasUnit

// maxLoadingGrace is the most time for loading libraries that a producer adds to the deadline of a transaction. It decides no result.
const maxLoadingGrace = 30 * time.Second

// libraries holds the code that a transaction has called until the transaction ends, so none is loaded twice.
type libraries struct {
	held   map[libraryKey]*function.Library
	size   int
	work   uint64
	loaded uint64 // the part of work that this machine really did; it decides no result
	grace  time.Duration
}

// libraryKeyOf names a module, or the source of a contract for its scripts.
type libraryKey struct{ module, source objectstore.Hash }

func libraryKeyOf(c *Contract, f *Function) libraryKey {
	if f.Path != "" {
		return libraryKey{module: f.Module}
	}
	return libraryKey{source: c.Code}
}

// hold keeps the library of a function. It fails if the transaction then has too many. Whether this machine had to load a library
// does not matter.
func (l *libraries) hold(c *Contract, f *Function, library *function.Library) error {
	if l.held[libraryKeyOf(c, f)] != nil { // a deploy runs again at a higher tier
		return nil
	}
	l.size, l.work = l.size+library.Size(), l.work+library.Work()
	if library.FirstUse() {
		l.loaded += library.Work()
	}
	if l.size > maxLoadedSize || l.work > maxLoadedWork {
		return fail(codeFunctionFailed, f.Name+": the transaction calls too many modules and scripts; split it")
	}
	if l.held == nil {
		l.held = map[libraryKey]*function.Library{}
	}
	l.held[libraryKeyOf(c, f)] = library
	return nil
}

// with returns the libraries of a block after one more transaction. A block may have no more than one transaction may, or cheap
// calls could make each verifier load other modules thousands of times.
func (l libraries) with(more libraries) (all libraries, fits bool) {
	all = l
	for key, library := range more.held {
		if l.held[key] != nil {
			continue
		}
		if len(all.held) == len(l.held) {
			all.held = make(map[libraryKey]*function.Library)
			maps.Copy(all.held, l.held)
		}
		all.held[key], all.size, all.work = library, all.size+library.Size(), all.work+library.Work()
	}
	return all, all.size <= maxLoadedSize && all.work <= maxLoadedWork
}

// Loaded estimates the microseconds that this machine has spent on loading modules and scripts for the block. The gas of a call
// does not pay for that.
func (s *Session) Loaded() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.libraries.loaded
}

// defineFunctions makes the contract's functions callable in its database. Their code is loaded at the first call.
func (db *database) defineFunctions() error {
	for _, f := range db.contract.Functions {
		if err := db.conn.CreateFunction(f.Name, len(f.Params), true, func(args []any) (any, error) { return db.callFunction(f, args) }); err != nil {
			return err
		}
	}
	return nil
}

// callFunction calls a function for the running statement.
func (db *database) callFunction(f *Function, args []any) (any, error) {
	m := db.meter
	if m == nil || db.rows == nil {
		return nil, fmt.Errorf("the function %s was called outside a transaction", f.Name)
	}
	null := false
	for i, v := range args {
		if null = null || v == nil; v != nil && !ir.HasType(v, f.Params[i].Type) {
			return nil, txfail.OnData(fault.UnstorableValue, f.Name+"(:"+f.Params[i].Name+")")
		}
	}
	if null {
		return nil, nil
	}
	if m.over() {
		return nil, fail(fault.OutOfGas, "")
	}
	library, err := db.library(f)
	if err != nil {
		return nil, err
	}

	// One step more than the gas pays for, so that a function that runs out leaves the meter over its limit.
	v, steps, err := library.Call(ir.LinkageOf(f).Signature, args, wasm.Budget{Steps: (m.limit-m.used)*stepsPerCost + 1, Stop: m.stopIfLate})
	m.inFunction = 0
	if err != nil && !function.Judged(err) && !m.late {
		return nil, fault.MarkOS(fmt.Errorf("running the function %s of contract %s: %w", f.Name, db.contract.Name, err))
	}
	m.called(f, args, (steps+stepsPerCost-1)/stepsPerCost)
	var refusal function.Refusal
	var mistake *function.Mistake
	switch {
	case m.over():
		return nil, fail(fault.OutOfGas, "")
	case errors.As(err, &refusal):
		return nil, txfail.OnData(fault.RequireFailed, string(refusal))
	case errors.As(err, &mistake) && mistake.Line > 0:
		line := 1 + strings.Count(db.contract.Source[:scriptOffset(db.contract, f, mistake)], "\n")
		return nil, fail(codeFunctionFailed, fmt.Sprintf("%s, line %d: %v", f.Name, line, err))
	case err != nil:
		return nil, fail(codeFunctionFailed, f.Name+": "+err.Error())
	case v != nil && !ir.HasType(v, f.Returns):
		return nil, txfail.OnData(fault.UnstorableValue, f.Name+"()")
	case !m.hashesWork() && db.contract.Dialect == 1 && f.Path == "" && function.CutCharacter(f.Script, args, v): // engine 1 stores it
		return nil, fail(codeFunctionFailed, f.Name+": it cut a character, because DIALECT 1 counts bytes; use DIALECT 2, or codepoints()")
	}
	return v, nil
}

// called charges for a call of a function. On engine 2 it is gas only if the statement reads no table, and only once for equal
// arguments, because SQLite chooses how often it evaluates an expression.
func (m *meter) called(f *Function, args []any, cost uint64) {
	if m.hashesWork() || m.scans {
		m.addWork(cost)
		return
	}
	data, _ := wire.AppendRow([]byte(f.Name+"("), args) // the types of the arguments were checked
	call := objectstore.Sum(objectstore.KindArguments, data)
	if m.calls[call] {
		m.addWork(cost)
		return
	}
	if m.calls == nil {
		m.calls = map[objectstore.Hash]bool{}
	}
	m.calls[call] = true
	m.add(cost)
}

// library returns the code of a function for the running transaction.
func (db *database) library(f *Function) (*function.Library, error) {
	m := db.meter
	if library := m.libraries.held[libraryKeyOf(db.contract, f)]; library != nil {
		return library, nil
	}
	began := time.Now()
	library, err := loadLibrary(db.contract, f, func() ([]byte, error) { return readModule(db.rows, db.contract.Name, f.Module) }, time.Time{})
	if function.Judged(err) {
		err = fmt.Errorf("%v, although its deploy could load it", err) // so this is no verdict on the call
	}
	if err != nil {
		return nil, fault.MarkOS(fmt.Errorf("loading the function %s of contract %s: %w", f.Name, db.contract.Name, err))
	}
	m.extendDeadline(time.Since(began))
	return library, m.libraries.hold(db.contract, f, library)
}

// extendDeadline moves the deadline, because loading is seldom the caller's fault. If the transaction is late all the same, it finds its
// libraries loaded when it is sent again.
func (m *meter) extendDeadline(loading time.Duration) {
	m.began = m.began.Add(loading)
	if loading = min(loading, maxLoadingGrace-m.libraries.grace); !m.deadline.IsZero() {
		m.deadline, m.libraries.grace = m.deadline.Add(loading), m.libraries.grace+loading
	}
}

func (m *meter) stopIfLate() error {
	m.inFunction += 1000 * gasUnit // it is called about once a millisecond
	if m.checkDeadline() {
		return late
	}
	return nil
}

// loadLibrary loads the code of a function. read returns its module. until is as for [function.Module].
func loadLibrary(c *Contract, f *Function, read func() ([]byte, error), until time.Time) (*function.Library, error) {
	if f.Path != "" {
		return function.Module(f.Module, read, until)
	}
	return function.InterpreterOf(c.Dialect).Scripts(slicesx.Map(scriptFunctions(c), func(f *Function) function.Script {
		return function.Script{Signature: ir.LinkageOf(f).Signature, Source: f.Script}
	}), until)
}

// scriptFunctions returns the functions of LANGUAGE SCRIPT.
func scriptFunctions(c *Contract) (list []*Function) {
	for _, f := range c.Functions {
		if f.Path == "" {
			list = append(list, f)
		}
	}
	return list
}

// scriptOffset returns the offset in the source of a mistake in a script.
func scriptOffset(c *Contract, f *Function, m *function.Mistake) int {
	line, column := 1, 1
	for i, r := range f.Script {
		if line > m.Line || line == m.Line && (column >= m.Column || r == '\n') {
			return ir.LinkageOf(f).Offset + i
		}
		if column++; r == '\n' {
			line, column = line+1, 1
		}
	}
	return ir.LinkageOf(f).Offset + len(f.Script)
}

// rowsOf returns the reader of the state in which a run takes place.
func (r *run) rowsOf() get {
	if r.s != nil {
		return r.s.get
	}
	return r.tree.state.Get
}
