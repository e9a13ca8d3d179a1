//go:build wasip1

// Command verify is the WebAssembly module with which voting.sql checks the signature of a ballot.
package main

import (
	"crypto"
	"crypto/rsa"
	"crypto/sha512"
	"math/big"
	"unsafe"
)

// isSigned returns 1 if signature is an RSASSA-PSS signature of prefix and message, with the parameters of
// RSABSSA-SHA384-PSS-Randomized in RFC 9474. Otherwise it returns 0.
//
//go:wasmexport is_signed
func isSigned(modulus, prefix, message, signature string) int64 {
	key := &rsa.PublicKey{N: new(big.Int).SetBytes([]byte(modulus)), E: 65537}
	digest := sha512.Sum384([]byte(prefix + message))
	options := &rsa.PSSOptions{SaltLength: sha512.Size384}
	if err := rsa.VerifyPSS(key, crypto.SHA384, digest[:], []byte(signature), options); err != nil {
		return 0
	}
	return 1
}

var arguments [][]byte // keeps them from the garbage collector

//go:wasmexport alloc
func alloc(size uint32) unsafe.Pointer {
	b := make([]byte, size+1)
	arguments = append(arguments, b)
	return unsafe.Pointer(&b[0])
}

func main() {}
