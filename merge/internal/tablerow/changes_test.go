package tablerow_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func itemKey(t *testing.T, id string) []byte {
	t.Helper()
	key, err := wire.AppendKey(nil, "shop", "item", id)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// changesOf reads changes such as "key:old>new". An empty value stands for a missing row.
func changesOf(t *testing.T, text string) (changes []sqlcontract.RowChange) {
	t.Helper()
	for _, change := range strings.Fields(text) {
		id, values, _ := strings.Cut(change, ":")
		before, after, _ := strings.Cut(values, ">")
		changes = append(changes, sqlcontract.RowChange{Key: itemKey(t, id), Old: []byte(before), New: []byte(after)})
	}
	return changes
}

func TestTheNetChangeOfTwoTransactions(t *testing.T) {
	for _, c := range []struct{ story, first, second, want string }{
		{"two rows come in key order", "b:1>2", "a:>1", "a:>1 b:1>2"},
		{"two updates are one", "a:1>2", "a:2>3", "a:1>3"},
		{"an update and its revert are nothing", "a:1>2", "a:2>1", ""},
		{"a row that comes and goes is nothing", "a:>1", "a:1>", ""},
		{"a replaced row is updated", "a:1>", "a:>2", "a:1>2"},
	} {
		got := tablerow.Net(changesOf(t, c.first), changesOf(t, c.second))
		if !tablerow.SameChanges(got, changesOf(t, c.want)) {
			t.Errorf("%s: got %v", c.story, got)
		}
	}
}

func TestOnlyMeaningfulChoicesAreEncoded(t *testing.T) {
	type choices = []model.Choice
	a, b := itemKey(t, "a"), itemKey(t, "b")
	for _, c := range []struct {
		story   string
		list    choices
		refusal string
	}{
		{"sides in any order", choices{{Key: b, Take: model.Ours}, {Key: a, Column: "price", Take: model.Theirs}}, ""},
		{"a value for a cell", choices{{Key: a, Column: "price", Take: model.Value, Value: int64(7)}}, ""},
		{"two choices for one row", choices{{Key: a, Take: model.Ours}, {Key: a, Take: model.Theirs}}, "ascending order"},
		{"a value for a whole row", choices{{Key: a, Take: model.Value, Value: int64(7)}}, "a value for a column"},
		{"a side with a value", choices{{Key: a, Column: "price", Take: model.Ours, Value: int64(7)}}, "a value for a column"},
		{"a value that is no cell", choices{{Key: a, Column: "price", Take: model.Value, Value: struct{}{}}}, "which no cell has"},
	} {
		data, err := tablerow.EncodeChoices(c.list)
		if c.refusal != "" {
			if err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s: got %v, want %q", c.story, err, c.refusal)
			}
			continue
		}
		if err != nil {
			t.Fatalf("%s: %v", c.story, err)
		}
		if decoded, err := tablerow.DecodeChoices(data); err != nil || len(decoded) != len(c.list) {
			t.Errorf("%s: decoded %v, %v", c.story, decoded, err)
		}
	}
}
