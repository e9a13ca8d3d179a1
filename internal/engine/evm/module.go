// Package evm connects Solidity contracts to a ledger. It has no EVM: go-ethereum's is a WebAssembly module, which the folder
// evm of this repository builds under its own licence.
//
// [Source] writes the AERGOSQL contract for the output of a Solidity compiler. [Load] finds the module that such a contract names
// by its hash, and [Module.Run] runs it. docs/formats/evm.md has what module and ledger tell each other.
//
// A module is never part of a ledger. A contract can name only a module of [Known], so no stranger can make a server compile
// modules of that size, or make a block that nobody can execute.
package evm

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/wasm"
)

// ErrMissing is in the error of Load. It says nothing about a contract: another machine may have the module.
var ErrMissing = errors.New("this machine has no EVM module")

// CodeMissing is the code of that error.
const CodeMissing = fault.EVMMissing

const install = "Take it from the archive aergo-git-evm of your release, or build it in a clone of aergo-git: go -C evm run ./install"

// The hashes of the modules.
const (
	// Module1 is the module of engine 1. It takes a contract that it does not USE for an account without code.
	Module1 = "b19809401aa8276451f970ff2b9382df3aa97b060c33166512c28a9fe55932e7"
	// Module2 is the module in evm/SHA256. It needs engine 2.
	Module2 = "cc5bf0d6083b6a153270c95d62295b7b46a536a40eb805db908ab3ffc2dc4738"
)

// Known has the hashes of the modules that a contract may name, the newest first. The list decides whether a source compiles,
// so it belongs to the engine.
var Known = []string{Module2, Module1}

// Names tells whether a source names a module, in the way that Source writes it. It is for advice, and decides no verdict.
func Names(source, module string) bool {
	return strings.Contains(source, "\nLANGUAGE EVM '"+module+"'")
}

// Stopped marks an error that has ErrMissing as a local failure, for work that cannot go on without the module.
func Stopped(err error) error { return fault.Mark(err, fault.EVMMissingLocally, fault.Shown(err).Next) }

// Refused is the opposite of Stopped: it refuses one request, and the machine goes on with others.
func Refused(err error) error { return fault.New(CodeMissing, fault.Shown(err).Next, "%v", err) }

// Dir returns the folder of the installed modules: AERGO_EVM, or aergo-git/evm among the user's settings. It is "" if the user
// has none. A module's file is named by its SHA-256.
func Dir() string {
	if dir := os.Getenv("AERGO_EVM"); dir != "" {
		return dir
	}
	dir, err := os.UserConfigDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "aergo-git", "evm")
}

// Default returns the hash for a new contract: that of the newest known module that is installed.
func Default() (hash string, err error) {
	for _, hash := range Known {
		if _, err := os.Stat(filepath.Join(Dir(), hash+".wasm")); err == nil {
			return hash, nil
		}
	}
	return "", fault.New(CodeMissing, install, "%w, which a Solidity contract needs", ErrMissing)
}

// Module is a started module. It is safe for concurrent use.
type Module struct{ image *wasm.Image }

// loaded has a function that returns the Module for each file that this process has read.
var loaded sync.Map

// Load returns the module with a hash of Known. The first Load on a machine compiles it, which takes about ten
// seconds; the first Load of later processes takes half a second. Every error has the code CodeMissing.
func Load(hash string) (*Module, error) {
	dir := Dir()
	path := filepath.Join(dir, hash+".wasm")
	load, ok := loaded.Load(path)
	if !ok {
		load, _ = loaded.LoadOrStore(path, sync.OnceValues(func() (*Module, error) { return read(dir, hash) }))
	}
	m, err := load.(func() (*Module, error))()
	if err == nil {
		return m, nil
	}
	loaded.Delete(path) // somebody may install it while this process runs
	next := install + ". Or copy " + hash + ".wasm from somebody who has it into the folder aergo-git/evm of your settings, or into AERGO_EVM."
	if errors.Is(err, os.ErrNotExist) {
		return nil, fault.New(CodeMissing, next, "%w %.7s, which the contract needs", ErrMissing, hash)
	}
	return nil, fault.New(CodeMissing, next, "%w %.7s that works: %v", ErrMissing, hash, err)
}

func read(dir, hash string) (*Module, error) {
	if dir == "" { // never the working directory, which may be a stranger's
		return nil, os.ErrNotExist
	}
	code, err := os.ReadFile(filepath.Join(dir, hash+".wasm"))
	if err != nil {
		return nil, errors.Unwrap(err) // without the path, since the clients of a server read this
	}
	if fmt.Sprintf("%x", sha256.Sum256(code)) != hash {
		return nil, errors.New("its file has another hash")
	}
	module, err := wasm.Compile(code, wasm.Options{Host: imports, Trusted: true, Cache: wasm.CacheDir()})
	if err != nil {
		return nil, err
	}
	image, err := module.Start(nil)
	return &Module{image}, err
}

// Host answers a question of the module, and may charge c for that. An error ends the run.
type Host func(c *wasm.Call, question []any) (answer []any, err error)

type conversation struct {
	host   Host
	answer []byte // to the last question
}

// Run calls an export of the module, and returns the steps used. The error is one of host, a *wasm.Verdict, or one of this machine.
func (m *Module) Run(export string, b wasm.Budget, host Host) (steps uint64, err error) {
	b.Env = &conversation{host: host}
	return m.image.Run(b, func(c *wasm.Call) error {
		_, err := c.Invoke(export)
		return err
	})
}

// Confused is the verdict on a module that asks what it may not ask.
var Confused = &wasm.Verdict{Kind: wasm.Trap, Reason: "it asked something that the ledger does not understand"}

var imports = []wasm.Func{
	{Module: "aergo", Name: "ask", Type: "i32 i32 -> i32", Do: func(c *wasm.Call, stack []uint64) error {
		data, err := c.Bytes(uint32(stack[0]), uint32(stack[1]))
		if err != nil {
			return err
		}
		talk, running := c.Env.(*conversation)
		question, err := wire.DecodeRow(bytes.Clone(data))
		if !running || err != nil || len(question) == 0 {
			return Confused
		}
		answer, err := talk.host(c, question)
		if err == nil {
			talk.answer, err = wire.AppendRow(talk.answer[:0], answer)
		}
		stack[0] = uint64(len(talk.answer))
		return err
	}},
	{Module: "aergo", Name: "answer", Type: "i32 ->", Do: func(c *wasm.Call, stack []uint64) error {
		talk, running := c.Env.(*conversation)
		if !running {
			return Confused
		}
		to, err := c.Bytes(uint32(stack[0]), uint32(len(talk.answer)))
		copy(to, talk.answer)
		return err
	}},
}
