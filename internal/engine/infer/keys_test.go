package infer

import (
	"reflect"
	"slices"
	"testing"
)

func row(key string, rowid any, values ...any) Row {
	return Row{Key: key, Rowid: rowid, Values: values}
}

func counted(r Row, count int64) Row {
	r.Counters = []any{count}
	return r
}

func TestKeyChanges(t *testing.T) {
	const one, two = int64(1), int64(2)
	moved := func(e Evidence) []KeyChange { return []KeyChange{{[]string{"a"}, []string{"b"}, e}} }
	for name, c := range map[string]struct {
		removed, added []Row
		want           []KeyChange
	}{
		"equal values":       {[]Row{row("a", one, "Ann")}, []Row{row("c", two, "Ann"), row("b", one, "Ann")}, moved(Equal)},
		"another rowid":      {[]Row{row("a", one, "Ann")}, []Row{row("b", two, "Ann")}, nil},
		"no rowid":           {[]Row{row("a", nil, "Ann"), row("c", nil, "Ben")}, []Row{row("b", nil, "Ann")}, moved(Equal)},
		"another count":      {[]Row{counted(row("a", nil, "Ann"), 5)}, []Row{counted(row("b", nil, "Ann"), 7)}, moved(Equal)},
		"an edit":            {[]Row{row("a", one, "Ann", "Rome", "x")}, []Row{row("b", one, "Ann", "Rome", "y")}, moved(Similar)},
		"an edit, no rowid":  {[]Row{row("a", nil, "Ann", "Rome", "x")}, []Row{row("b", nil, "Ann", "Rome", "y")}, moved(Unknown)},
		"half of the values": {[]Row{row("a", one, "Ann", "Rome")}, []Row{row("b", one, "Ben", "Rome")}, moved(Unknown)},
		"only usual values":  {[]Row{row("a", one, "")}, []Row{row("b", one, "")}, moved(Unknown)},
		"a reused rowid":     {[]Row{row("a", one, "Ann", nil, nil)}, []Row{row("b", one, "Ben", nil, nil)}, nil},
		"two rows fit": {
			[]Row{row("a", nil, "Ann"), row("c", nil, "Ann")}, []Row{row("b", nil, "Ann")}, []KeyChange{{[]string{"a", "c"}, []string{"b"}, Unknown}},
		},
	} {
		if got := KeyChanges(c.removed, c.added); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestARowUnderAnotherKeyIsNotGone(t *testing.T) {
	before := []Row{row("a", int64(1), "Ann"), row("b", int64(2), "Ben")}
	if got := Gone(before, []Row{row("c", int64(1), "Ann")}); !slices.Equal(got, []int{1}) {
		t.Errorf("got %v", got)
	}
}
