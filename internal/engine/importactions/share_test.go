package importactions

import (
	"slices"
	"strings"
	"testing"
)

func TestShareOpensOnlyTheActionsOfAnImport(t *testing.T) {
	const own = "CREATE ACTION wipe() OWNER AS BEGIN DELETE FROM item; END;\n"
	shared := Share(item.Actions(true) + own)

	if !IsShared(shared) || Share(shared) != shared {
		t.Errorf("sharing is not recognised, or changes a shared source:\n%s", shared)
	}
	if !strings.Contains(shared, own) || strings.Count(shared, "OWNER AS") != 1 {
		t.Errorf("exactly the action wipe must stay with the owner:\n%s", shared)
	}
	if _, ok := In(shared).Generated("load_item"); !ok {
		t.Errorf("load_item no longer counts as generated:\n%s", shared)
	}

	wider := Table{Name: item.Name, Columns: append(slices.Clone(item.Columns), Column{Name: "shelf", Type: "TEXT"})}
	refreshed, edited := In(shared).Refresh(shared, wider)
	if want := Share(wider.Actions(true) + own); edited || refreshed != want {
		t.Errorf("after a new column (edited: %t):\n%s\nwant:\n%s", edited, refreshed, want)
	}
}
