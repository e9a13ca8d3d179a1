package lineage

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/objectstore"
)

// series returns the moves of some transactions, each written as "a>b b>a". The id of a transaction is its order.
func series(transactions ...string) *Moves {
	all := &Moves{}
	for i, transaction := range transactions {
		var moves []Move
		for _, move := range strings.Fields(transaction) {
			from, to, _ := strings.Cut(move, ">")
			moves = append(moves, Move{From: []byte(from), To: []byte(to)})
		}
		all.Add(objectstore.Hash{byte(i + 1)}, moves)
	}
	return all
}

func always(Move) bool { return true }

func TestMovesLeadFromTheFirstKeyToTheLastAndBack(t *testing.T) {
	for name, test := range map[string]struct {
		transactions []string
		last         string // of the row that was under a
	}{
		"another row moves":                       {[]string{"b>c"}, "a"},
		"the row moves once":                      {[]string{"b>c", "a>d"}, "d"},
		"the row moves twice":                     {[]string{"a>b", "b>c"}, "c"},
		"the row returns":                         {[]string{"a>b", "b>a"}, "a"},
		"two rows exchange their keys":            {[]string{"a>b b>a"}, "b"},
		"all rows move up by one":                 {[]string{"a>b b>c", "b>c c>d"}, "c"},
		"a new row takes the first key and moves": {[]string{"a>b", "a>c"}, "b"},
		"a new row takes a later key and moves":   {[]string{"a>b", "b>c", "b>d"}, "c"},
	} {
		moves := series(test.transactions...)
		if last := moves.LastKey([]byte("a")); string(last) != test.last {
			t.Errorf("%s: the row ends under %s, want %s", name, last, test.last)
		}
		if first := moves.FirstKey([]byte(test.last), moves.Len()+1, always); string(first) != "a" {
			t.Errorf("%s: the row under %s began under %s, want a", name, test.last, first)
		}
	}
}

func TestMovesThatBothSidesKnowAreSkipped(t *testing.T) {
	moves := series("a>b", "b>c", "c>d")
	isAfterFirst := func(move Move) bool { return move.Order > 1 }

	if path := moves.Path([]byte("b"), isAfterFirst); len(path) != 2 {
		t.Errorf("the row under b moves %d times, want 2", len(path))
	}
	if first := moves.FirstKey([]byte("c"), 3, isAfterFirst); string(first) != "b" {
		t.Errorf("the row under c began under %s, want b", first)
	}
}

func TestARevertMovesEachRowBackOnce(t *testing.T) {
	for name, test := range map[string]struct {
		transactions []string // all are reverted together
		want         string
	}{
		"one move":              {[]string{"a>b"}, "b>a "},
		"an exchange":           {[]string{"a>b b>a"}, "b>a a>b "},
		"two moves of one row":  {[]string{"a>b", "b>c"}, "c>a "},
		"the row has come back": {[]string{"a>b", "b>a"}, ""},
	} {
		got := ""
		for _, move := range series(test.transactions...).inverseOf([]objectstore.Hash{{1}, {2}}) {
			got += fmt.Sprintf("%s>%s ", move.From, move.To)
		}
		if got != test.want {
			t.Errorf("%s: the revert moves %q, want %q", name, got, test.want)
		}
	}
}
