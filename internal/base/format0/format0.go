// Package format0 recognizes the proofs and exported directories of format 0, so that nobody calls them invalid.
package format0

import (
	"github.com/fxamacker/cbor/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Or returns an error with the code fault.Earlier if a file has the directory of a ledger in format 0, and otherwise err. Call it
// after a proof or an exported directory was refused with err.
func Or(file []byte, err error) error {
	// Both kinds of file begin with these fields. Their other fields differ between the formats.
	var f struct {
		Genesis   []byte           `cbor:"2,keyasint"`
		Directory []dd.SealedBlock `cbor:"3,keyasint"`
	}
	if err == nil || len(file) > dd.MaxDirectory || cbor.Unmarshal(file, &f) != nil || len(f.Directory) == 0 {
		return err
	}
	if _, earlier := dd.Begin(f.Genesis, f.Directory[0]); fault.Is(earlier, fault.EarlierFormat) {
		return earlier
	}
	return err
}
