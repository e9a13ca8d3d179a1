package objectstore

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// pebbleTraits is what the linked Pebble decides about stored bytes. Earlier releases must be able to read them: the files of a
// folder, and the batches in a bucket's log.
type pebbleTraits struct {
	format uint64 // to which Open raises a store
	tables string // the format of new tables
	batch  string // the encoding of a batch with one Set and one Delete
}

// releasedPebble has the traits of the Pebble of release 1.0.
var releasedPebble = pebbleTraits{24, "(Pebble,v7)", "\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00\x01\x01k\x01v\x00\x01d"}

// linkedPebble asks the linked Pebble for its traits. That takes microseconds, and touches no file.
func linkedPebble() (traits pebbleTraits, err error) {
	defer guard(&err)
	var b pebble.Batch
	if err := b.Set([]byte("k"), []byte("v"), nil); err != nil {
		return traits, err
	}
	if err := b.Delete([]byte("d"), nil); err != nil {
		return traits, err
	}
	format := max(formatVersion, pebble.FormatMinSupported)
	return pebbleTraits{uint64(format), format.MaxTableFormat().String(), string(b.Repr())}, nil
}

// checkPebble fails with AG0943 unless the linked Pebble has the wanted traits.
func checkPebble(want pebbleTraits) error {
	got, err := linkedPebble()
	if err == nil && got != want {
		err = fmt.Errorf("it has store format %d, tables %s and batches %x, instead of %d, %s and %x", got.format, got.tables, got.batch, want.format, want.tables, want.batch)
	}
	if err == nil {
		return nil
	}
	return fault.Mark(fmt.Errorf("this program was built with a Pebble that stores ledgers differently, so it opens none: %v", err),
		fault.WrongPebble, "Use a release of aergo, or build the program with github.com/cockroachdb/pebble/v2 v2.1.7: see docs/how-to/embed.md.")
}
