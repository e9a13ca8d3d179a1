package cellmerge

import "testing"

func TestChangesOfValues(t *testing.T) {
	for name, test := range map[string]struct {
		cell Cell
		want Verdict
	}{
		"only the target has changed the cell":  {Cell{Base: "Oslo", Theirs: "Oslo", Ours: "Rome"}, Untouched},
		"only the source has changed it":        {Cell{Base: "Oslo", Theirs: "Graz", Ours: "Oslo"}, Arrives},
		"both have set the same value":          {Cell{Base: "Oslo", Theirs: "Graz", Ours: "Graz"}, Agreed},
		"both have set different values":        {Cell{Base: "Oslo", Theirs: "Graz", Ours: "Rome"}, Collides},
		"two sales have left the same stock":    {Cell{Base: int64(9), Theirs: int64(8), Ours: int64(8), IsComputed: true}, Collides},
		"both have inserted the same value":     {Cell{Base: Absent{}, Theirs: "Graz", Ours: "Graz"}, Agreed},
		"a new row has NULL on only one side":   {Cell{Base: Absent{}, Theirs: nil, Ours: "Graz"}, Collides},
		"blobs are compared by their bytes":     {Cell{Base: []byte{1}, Theirs: []byte{2}, Ours: []byte{1}}, Arrives},
		"a number and its text are two values":  {Cell{Base: nil, Theirs: int64(1), Ours: "1"}, Collides},
		"an empty blob differs from empty text": {Cell{Base: nil, Theirs: []byte{}, Ours: ""}, Collides},
	} {
		if got := Decide(test.cell); got != test.want {
			t.Errorf("%s: the verdict is %d, want %d", name, got, test.want)
		}
	}
}

func TestStatementsThatAssign(t *testing.T) {
	for name, test := range map[string]struct {
		base, theirs, ours, result any
		want                       Verdict
	}{
		"the target has the old value":            {"Oslo", "Graz", "Oslo", "Graz", Arrives},
		"the target has the new value":            {"Oslo", "Graz", "Graz", "Graz", Agreed},
		"the target has a third value":            {"Oslo", "Graz", "Rome", "Graz", Collides},
		"the statement no longer finds its row":   {"Oslo", "Graz", "Oslo", "Oslo", Omitted},
		"an ORM writes back an unchanged column":  {"Oslo", "Oslo", "Rome", "Oslo", Reset},
		"the cell stays as it is on either side":  {"Oslo", "Oslo", "Rome", "Rome", Untouched},
		"the target has given a NULL its value":   {nil, "Graz", "Rome", "Graz", Collides},
		"the source clears what the target wrote": {"Oslo", nil, "Rome", nil, Collides},
	} {
		cell := Cell{Base: test.base, Theirs: test.theirs, Ours: test.ours, Replay: &Replay{Result: test.result, Assigns: true}}
		if got := Decide(cell); got != test.want {
			t.Errorf("%s: the verdict is %d, want %d", name, got, test.want)
		}
	}
}

func TestStatementsThatCompute(t *testing.T) {
	for name, test := range map[string]struct {
		base, theirs, ours int64
		replay             Replay
		want               Verdict
	}{
		"two sales add up":                      {9, 7, 8, Replay{Result: int64(6), ReachesRow: true}, Added},
		"two equal sales add up":                {9, 8, 8, Replay{Result: int64(7), ReachesRow: true}, Added},
		"the second sale finds nothing left":    {1, 0, 0, Replay{Result: int64(0)}, Omitted},
		"a backfill converts a newer price":     {2, 200, 3, Replay{Result: int64(300), ReachesRow: true}, Recomputed},
		"a conversion would run a second time":  {2, 200, 200, Replay{Result: int64(20000), ReachesRow: true}, Repeated},
		"a migration would add a second time":   {2, 3, 3, Replay{Result: int64(4), ReachesRow: true, IsMigration: true}, Repeated},
		"a CASE chooses the value of its side":  {2, 0, 5, Replay{Result: int64(0), ReachesRow: true, MayAssign: true}, Collides},
		"the old value was copied to its place": {2, 0, 5, Replay{Result: int64(0), ReachesRow: true, MayAssign: true, OursIsCopied: true}, Recomputed},
	} {
		cell := Cell{Base: test.base, Theirs: test.theirs, Ours: test.ours, IsComputed: true, Replay: &test.replay}
		if got := Decide(cell); got != test.want {
			t.Errorf("%s: the verdict is %d, want %d", name, got, test.want)
		}
	}
}

func TestStatementsThatSetAFieldOfJSON(t *testing.T) {
	const base, theirs = `{"shelf":"A","bin":1}`, `{"shelf":"B","bin":1}`
	for name, test := range map[string]struct {
		ours, result string
		want         Verdict
	}{
		"the target has set another field": {`{"shelf":"A","bin":2}`, `{"shelf":"B","bin":2}`, Recomputed},
		"the target has set this field":    {`{"shelf":"C","bin":2}`, `{"shelf":"B","bin":2}`, Collides},
	} {
		cell := Cell{Base: base, Theirs: theirs, Ours: test.ours, IsComputed: true, Replay: &Replay{Result: test.result, ReachesRow: true}}
		if got := Decide(cell); got != test.want {
			t.Errorf("%s: the verdict is %d, want %d", name, got, test.want)
		}
	}
}
