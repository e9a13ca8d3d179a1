package objectstore

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

func TestAPebbleThatStoresOtherBytesIsRefused(t *testing.T) {
	t.Parallel()
	if err := checkPebble(releasedPebble); err != nil {
		t.Fatal(err)
	}
	format, tables, batch := releasedPebble, releasedPebble, releasedPebble
	format.format, tables.tables, batch.batch = 25, "(Pebble,v8)", "other"
	for _, want := range []pebbleTraits{format, tables, batch} {
		if err := checkPebble(want); !fault.IsLocalFailure(err) || fault.Shown(err).ID != "AG0943" {
			t.Errorf("%+v: %v", want, err)
		}
	}
}
