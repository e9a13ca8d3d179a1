package lineage

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/objectstore"
)

func TestKeysFollowARowFromItsFirstKey(t *testing.T) {
	for name, test := range map[string]struct {
		transactions []string // each has moves such as "a>b"
		place        string   // of the row that was under a, or "" if it has not moved
		by           byte     // the transaction that has put it there
	}{
		"another row moves":                       {[]string{"b>c"}, "", 0},
		"the row moves once":                      {[]string{"b>c", "a>d"}, "d", 1},
		"the row moves twice":                     {[]string{"a>b", "b>c"}, "c", 1},
		"the row returns":                         {[]string{"a>b", "b>a"}, "a", 1},
		"two rows exchange their keys":            {[]string{"a>b b>a"}, "b", 0},
		"all rows move up by one":                 {[]string{"a>b b>c", "b>c c>d"}, "c", 1},
		"a new row takes the first key and moves": {[]string{"a>b", "a>c"}, "b", 0},
		"a new row takes a later key and moves":   {[]string{"a>b", "b>c", "b>d"}, "c", 1},
	} {
		keys := NewKeys()
		for i, transaction := range test.transactions {
			keys.Add(objectstore.Hash{byte(i)}, parseMoves(transaction))
		}

		place, hasMoved := keys.Of([]byte("a"))
		if hasMoved != (test.place != "") || string(place.Key) != test.place || place.By[0] != test.by {
			t.Errorf("%s: the row is under %q by transaction %d, want %q by %d", name, place.Key, place.By[0], test.place, test.by)
		}
	}
}

func parseMoves(text string) (moves []Move) {
	for _, move := range strings.Fields(text) {
		from, to, _ := strings.Cut(move, ">")
		moves = append(moves, Move{[]byte(from), []byte(to)})
	}
	return moves
}
