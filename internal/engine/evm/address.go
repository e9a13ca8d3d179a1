package evm

import (
	"encoding/hex"

	"golang.org/x/crypto/sha3"
)

// Address is the address of an account or a contract in the EVM.
type Address [20]byte

// AddressOf returns the address of an account or a contract of the ledger.
func AddressOf(name string) Address { return Address(keccak(name)[12:]) }

func (a Address) String() string { return "0x" + hex.EncodeToString(a[:]) }

// Occupant returns the one of the contracts that has the address, or else the first that has created a contract there, or "".
// stores tells whether a contract has a row with a key in its table storage.
func (a Address) Occupant(contracts []string, stores func(contract, key string) (bool, error)) (string, error) {
	for _, name := range contracts {
		if AddressOf(name) == a {
			return name, nil
		}
	}
	for _, name := range contracts {
		if created, err := stores(name, a.String()+"/account"); created || err != nil {
			return name, err
		}
	}
	return "", nil
}

func keccak(text string) []byte {
	h := sha3.NewLegacyKeccak256()
	h.Write([]byte(text))
	return h.Sum(nil)
}
