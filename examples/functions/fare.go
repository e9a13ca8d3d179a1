//go:build wasip1

// Command functions is a WebAssembly module with two functions for a contract. See docs/how-to/write-functions.md.
package main

import (
	"strings"
	"unsafe"
)

//go:wasmexport fare
func fare(kg, km int64) int64 {
	if kg > 30 {
		fail("a parcel can weigh at most 30 kg")
	}
	return 500 + kg*km/10
}

// A TEXT or BLOB arrives as a string. To return one, call result.
//
//go:wasmexport label
func label(city string) { result("TO " + strings.ToUpper(city)) }

// The code below is the same in every module.

//go:wasmimport aergo result
func result(value string)

//go:wasmimport aergo fail
func fail(text string)

var arguments [][]byte // keeps them from the garbage collector

//go:wasmexport alloc
func alloc(size uint32) unsafe.Pointer {
	b := make([]byte, size+1)
	arguments = append(arguments, b)
	return unsafe.Pointer(&b[0])
}

func main() {}
