package ir

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Function is a CREATE FUNCTION: foreign code that computes a value from its arguments. It reads and writes no table.
type Function struct {
	Name    string
	Params  []Param
	Returns string
	Line    int

	// LANGUAGE WASM:
	Path   string           // of the module, relative to the source
	Module objectstore.Hash // plain SHA-256 of the module; zero until PinModules has written it into the source

	// LANGUAGE SCRIPT:
	Script string

	linkage linkage
}

// Language returns WASM or SCRIPT.
func (f *Function) Language() string {
	if f.Path != "" {
		return "WASM"
	}
	return "SCRIPT"
}

// Function finds a function by name, or returns nil.
func (c *Contract) Function(name string) *Function {
	return slicesx.Find(c.Functions, func(f *Function) bool { return f.Name == name })
}

// EVM is the statement LANGUAGE EVM of a contract.
type EVM struct {
	Module       string // SHA-256 of the module, in hexadecimal digits
	Declarations string // for the module; the engine does not read them
}
