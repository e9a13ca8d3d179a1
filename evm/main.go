//go:build wasip1

// Command evm is go-ethereum's EVM as a WebAssembly module for aergo. README.md says how to build it.
package main

import (
	"bytes"
	"runtime"
	"runtime/debug"
	"unsafe"

	"github.com/ethereum/go-ethereum/crypto"

	"github.com/aergo-git/aergo-git/evm/machine"
)

// ask gives the ledger a question, and returns the length of the answer.
//
//go:wasmimport aergo ask
func ask(question unsafe.Pointer, length uint32) uint32

// answer copies the answer to the last question.
//
//go:wasmimport aergo answer
func answer(to unsafe.Pointer)

func host(question []byte) []byte {
	b := make([]byte, ask(unsafe.Pointer(&question[0]), uint32(len(question))))
	answer(unsafe.Pointer(&b[0]))
	return b
}

//go:wasmexport run
func run() { machine.Run(host) }

//go:wasmexport message
func message() { machine.Message(host) }

// Every call begins with the memory that init leaves. So no call has to unpack the tables of ecrecover, and no ordinary call has
// to collect garbage.
func init() {
	signature := bytes.Repeat([]byte{1}, crypto.SignatureLength)
	if _, err := crypto.Ecrecover(signature[:32], signature); err != nil {
		panic(err)
	}
	debug.SetGCPercent(200)
	runtime.GC()
}

func main() {}
