package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
)

// Format lays out a contract or a file of tests; see aergosql.Format.
func Format(name, text string) (string, error) { return aergosql.Format(name, text) }

// Compile parses a contract and prepares all its SQL once against an empty database with the
// contract's schema, where an authorizer refuses forbidden SQL. The result depends on name and source
// only. An error is a *fault.Error that shows the place.
//
// Compiling a contract with a few tables takes about a millisecond. Callers cache the result by
// Code.
func Compile(name, source string) (*Contract, error) { return compiler.Compile(name, source) }

// Compile is the function Compile with the engine's cache.
func (e *Engine) Compile(name, source string) (*Contract, error) {
	return e.contract(name, source, false)
}

// PinModules reads the modules that a source names, and returns the source with SHA256 '…' after each path. Only such a source can be
// deployed, so the hash of a source covers all of its code. read gets paths that are valid for [fs.ValidPath].
//
// If the source has a SHA256 already, the file must match it, or may be missing. PinModules leaves errors of syntax to Compile.
func PinModules(name, source string, read func(path string) ([]byte, error)) (pinned string, modules Modules, err error) {
	return compiler.PinModules(name, source, read)
}

// Check compiles a source for its author. Compile stops at the first error; Check reports up to 20,
// each with its place and a remedy. Check also refuses code that compiles but can never work: an
// action that nobody can call, an INSERT without a column of the key. A deploy uses Compile only.
// Check does not report errors that only follow from another error.
func Check(name, source string) (*Contract, error) {
	return compiler.Check(name, source)
}
