package sqlcontract

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"weak"

	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/function"
	"github.com/aergo-git/aergo-git/internal/wasm"
)

// Error codes about functions.
const (
	codeFunction       = "AG0309" // for the author: a module or script cannot be loaded
	codeFunctionFailed = "AG0425" // text: the function, and why
	codeNotLoaded      = "AG0426" // of a deploy; text: the function
)

// stepsPerCost converts between the steps of a module and the meter's 1/64 units.
const stepsPerCost = wasm.StepsPerGas / gasUnit

// libraries has the code of the functions that a database has called.
type libraries map[*Function]weak.Pointer[function.Library]

// defineFunctions makes the contract's functions callable in its database. Their code is loaded at the first call.
func (db *database) defineFunctions() error {
	db.libraries = libraries{}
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
		if null = null || v == nil; v != nil && !fits(v, f.Params[i].Type) {
			return nil, fail("AG0416", f.Name+"(:"+f.Params[i].Name+")")
		}
	}
	if null {
		return nil, nil
	}
	if m.over() {
		return nil, fail("AG0420", "")
	}
	library, err := db.library(f)
	if err != nil {
		return nil, err
	}

	// One step more than the gas pays for, so that a function that runs out leaves the meter over its limit.
	v, steps, err := library.Call(f.signature, args, wasm.Budget{Steps: (m.limit-m.used)*stepsPerCost + 1, Stop: m.stopIfLate})
	if err != nil && !function.Judged(err) && !m.late {
		return nil, fault.Here(fmt.Errorf("running the function %s of contract %s: %w", f.Name, db.contract.Name, err))
	}
	m.add((steps + stepsPerCost - 1) / stepsPerCost)
	var refusal function.Refusal
	var mistake *function.Mistake
	switch {
	case m.over():
		return nil, fail("AG0420", "")
	case errors.As(err, &refusal):
		return nil, fail("AG0410", string(refusal))
	case errors.As(err, &mistake) && mistake.Line > 0:
		line := 1 + strings.Count(db.contract.Source[:db.contract.placeOf(f, mistake)], "\n")
		return nil, fail(codeFunctionFailed, fmt.Sprintf("%s, line %d: %v", f.Name, line, err))
	case err != nil:
		return nil, fail(codeFunctionFailed, f.Name+": "+err.Error())
	case v != nil && !fits(v, f.Returns):
		return nil, fail("AG0416", f.Name+"()")
	}
	return v, nil
}

// library returns the code of a function. The database refers to it weakly, so the process's cache alone bounds the memory.
func (db *database) library(f *Function) (*function.Library, error) {
	if library := db.libraries[f].Value(); library != nil {
		return library, nil
	}
	began := time.Now()
	library, err := db.contract.library(f, func() ([]byte, error) { return readModule(db.rows, db.contract.Name, f.Module) })
	if function.Judged(err) {
		err = fmt.Errorf("%v, although its deploy could load it", err) // so this is no verdict on the call
	}
	if err != nil {
		return nil, fault.Here(fmt.Errorf("loading the function %s of contract %s: %w", f.Name, db.contract.Name, err))
	}
	if m := db.meter; !m.until.IsZero() {
		m.until = m.until.Add(time.Since(began)) // loading is not the caller's fault
	}
	db.libraries[f] = weak.Make(library)
	return library, nil
}

func (m *meter) stopIfLate() error {
	if m.look() {
		return late
	}
	return nil
}

// library loads the code of a function. read returns its module.
func (c *Contract) library(f *Function, read func() ([]byte, error)) (*function.Library, error) {
	if f.Path != "" {
		return function.Module(f.Module, read)
	}
	return function.Scripts(each(c.scriptFunctions(), func(f *Function) function.Script { return function.Script{Signature: f.signature, Source: f.Script} }))
}

// scriptFunctions returns the functions of LANGUAGE SCRIPT.
func (c *Contract) scriptFunctions() (list []*Function) {
	for _, f := range c.Functions {
		if f.Path == "" {
			list = append(list, f)
		}
	}
	return list
}

// placeOf returns the offset in the source of a mistake in a script.
func (c *Contract) placeOf(f *Function, m *function.Mistake) int {
	line, column := 1, 1
	for i, r := range f.Script {
		if line > m.Line || line == m.Line && (column >= m.Column || r == '\n') {
			return f.offset + i
		}
		if column++; r == '\n' {
			line, column = line+1, 1
		}
	}
	return f.offset + len(f.Script)
}

// rowsOf returns the reader of the state in which a run takes place.
func (r *run) rowsOf() get {
	if r.s != nil {
		return r.s.get
	}
	return r.tree.state.Get
}
