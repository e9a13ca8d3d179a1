package wasm

import "fmt"

// Kind tells why a module was refused or stopped.
type Kind int

// The kinds of verdicts.
const (
	Invalid     Kind = iota + 1 // the module is not valid, or has something that is not allowed
	Trap                        // the module has failed: a division by zero, an access outside its memory, an exit
	OutOfGas                    // the run needs more steps than its budget
	TooDeep                     // its calls nest deeper than MaxDepth
	OutOfMemory                 // it asks for more memory than Options.Memory
)

// Verdict is an error that every machine gets for the same module, input and budget.
type Verdict struct {
	Kind Kind
	// Reason is for people. For Invalid it may quote wazero, so it can differ between versions and must not be hashed.
	Reason string
}

func (v *Verdict) Error() string { return v.Reason }

func verdict(kind Kind, format string, args ...any) *Verdict {
	return &Verdict{kind, fmt.Sprintf(format, args...)}
}

func outOfGas() *Verdict { return verdict(OutOfGas, "out of gas") }

// traps has wazero's words for the traps that an allowed module can cause, and ours. A stack overflow is not among them: it
// depends on the engine, and MaxDepth comes first.
var traps = map[string]string{
	"unreachable":                   "it reached the instruction unreachable",
	"integer divide by zero":        "it divided by zero",
	"integer overflow":              "a result does not fit an integer",
	"invalid conversion to integer": "a result does not fit an integer",
	"out of bounds memory access":   "it used an address outside its memory",
	"invalid table access":          "it called a function through a bad pointer",
	"indirect call type mismatch":   "it called a function through a bad pointer",
}
