package definitions

import (
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const shop = `DIALECT 2;
CREATE TABLE item (sku TEXT PRIMARY KEY, stock INTEGER NOT NULL DEFAULT 0);
CREATE ACTION sell(:sku TEXT) PUBLIC AS BEGIN UPDATE item SET stock = stock - 1 WHERE sku = :sku; END;`

// A source that does not compile has no tables. If a lack of memory looked like that, a block would be signed with a wrong root.
func TestALackOfMemoryHidesNoTable(t *testing.T) {
	var engine sqlcontract.Engine
	defer sqlite.FailAllocations(nil)
	if _, err := compile(&engine, "shop", shop); err != nil { // SQLite starts with all its memory
		t.Fatal(err)
	}

	for failing := 1; ; failing += 7 {
		allocations := 0
		sqlite.FailAllocations(func() bool {
			allocations++
			return allocations == failing
		})
		tables, err := compile(&engine, fmt.Sprint("shop", failing), shop) // under a new name, no cache has it

		if allocations < failing {
			if err != nil || tables.Count == 0 || failing == 1 {
				t.Fatalf("with all %d allocations, the list has %d entries: %v", allocations, tables.Count, err)
			}
			return
		}
		if !fault.IsLocalFailure(err) {
			t.Fatalf("without allocation %d, the list has %d entries, and the error is %v", failing, tables.Count, err)
		}
	}
}
