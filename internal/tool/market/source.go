package market

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// MaxSource is the largest source in bytes. Its parcel fits the request of an account that has no role.
const MaxSource = 1 << 20

// Names reports whether the offer is for exactly this source.
func (o Offer) Names(source string) bool { return codeOf(source) == o.Code }

func codeOf(source string) objectstore.Hash {
	return objectstore.Sum(objectstore.KindCode, []byte(source))
}

// CheckSource fails unless a parcel can hold the source, and the source alone is a whole contract. A buyer checks it too, because a
// deploy would read the modules that a source names from the buyer's disk.
func CheckSource(name, source string) error {
	if len(source) > MaxSource {
		return fault.New(fault.FileTooLarge, "Split the contract into several.", "the source has %d bytes, and a market delivers at most %d", len(source), MaxSource)
	}
	contract, err := sqlcontract.Compile(name, source)
	if err != nil {
		return err
	}
	needsModule := contract.EVM != nil
	for _, function := range contract.Functions {
		needsModule = needsModule || function.Path != ""
	}
	if needsModule {
		return fault.New(fault.NotForSale, "A function in LANGUAGE SCRIPT is part of the source, and can be sold.", "the contract needs a WebAssembly module, and a market delivers only the source")
	}
	return nil
}
