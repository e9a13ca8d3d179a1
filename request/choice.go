package request

import (
	"encoding/json"
	"encoding/json/jsontext"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Choice settles all conflicts of an open merge in the given contract, table, row and column. An
// empty field matches everything.
type Choice struct {
	Contract, Table string
	Key             []string // as text; a BLOB as 0x…
	Column          string
	Take            merge.Side
	Value           any // only with merge.Value: a cell of the column's type, or nil

	// Transaction, an id or its beginning, makes this a choice for the unit of work that has this transaction. merge.Ours leaves the unit
	// out, and merge.Theirs accepts the loss that it causes. The other fields must be empty.
	Transaction string

	// GiveUp allows a choice of one side in a column with MERGE RULE DELTA, which loses what the
	// other side added. See repo.MergeResult.GivenUp.
	GiveUp bool

	// If columns look like references to the row, but have no foreign key, merge.Both needs one of these two answers. With
	// FollowsReferences they follow the row to its new key, and with HasNoReferences they keep their values.
	FollowsReferences, HasNoReferences bool
}

// String returns the path of the choice in the form that the command accepts.
func (w Choice) String() string {
	if w.Transaction != "" {
		return "transaction " + w.Transaction
	}
	s := w.Contract
	if w.Table != "" {
		s += "." + w.Table
	}
	if w.Key != nil {
		s += "[" + strings.Join(slicesx.Map(w.Key, pathText), ",") + "]"
	}
	if w.Column != "" {
		s += "." + w.Column
	}
	if s == "" {
		return "any"
	}
	return s
}

// Short is String for people: the path of a row or a cell lacks the contract if that has the name of the table. aergo resolve accepts it.
func (w Choice) Short() string {
	if w.Key == nil || w.Contract != w.Table {
		return w.String()
	}
	return strings.TrimPrefix(w.String(), w.Contract+".")
}

// ParsePath parses the path of a choice: shop.item[tea,1].price, or a shorter path such as shop.item.
func ParsePath(path string) (Choice, error) {
	bad := func() (Choice, error) {
		return Choice{}, fault.New(fault.InvalidChoice, "aergo conflicts", "%q is not a path such as shop.item[tea].price", path)
	}
	var c Choice
	names, rest, keyed := strings.Cut(path, "[")
	parts := strings.Split(names, ".")
	if keyed {
		var ok bool
		if c.Key, rest, ok = parseKey(rest); !ok || len(parts) != 2 {
			return bad()
		}
		if rest != "" {
			column, ok := strings.CutPrefix(rest, ".")
			if !ok || column == "" {
				return bad()
			}
			parts = append(parts, column)
		}
	}
	if len(parts) > 3 || slices.Contains(parts, "") {
		return bad()
	}
	for i, to := range []*string{&c.Contract, &c.Table, &c.Column} {
		if i < len(parts) {
			*to = parts[i]
		}
	}
	return c, nil
}

// parseKey reads the cells of a key up to its closing bracket.
func parseKey(text string) (key []string, rest string, ok bool) {
	for {
		var word string
		if strings.HasPrefix(text, `"`) {
			d := json.NewDecoder(strings.NewReader(text))
			if err := d.Decode(&word); err != nil || !jsontext.Value(text[:d.InputOffset()]).IsValid() {
				return nil, "", false
			}
			text = text[d.InputOffset():]
		} else {
			i := strings.IndexAny(text, ",]")
			if i < 0 {
				return nil, "", false
			}
			word, text = text[:i], text[i:]
		}
		key = append(key, word)
		switch {
		case strings.HasPrefix(text, ","):
			text = text[1:]
		case strings.HasPrefix(text, "]"):
			return key, text[1:], true
		default:
			return nil, "", false
		}
	}
}

// The words for merge.Both with Choice.FollowsReferences, and with Choice.HasNoReferences.
const (
	BothWithReferences    = "both-with-references"
	BothWithoutReferences = "both-without-references"
)

// ParseChoice parses a choice for a merge into a branch (empty: the current one). take is "ours", "theirs", "both", BothWithReferences,
// BothWithoutReferences or "set". Only "set" uses value; nil means NULL. A path that is the whole id of a transaction makes a choice for its
// unit of work.
func ParseChoice(l *ledger.Ledger, into, path, take string, value *string) (Choice, error) {
	follows, stays := take == BothWithReferences, take == BothWithoutReferences
	if follows || stays {
		take = merge.Both.String()
	}
	for _, side := range []merge.Side{merge.Ours, merge.Theirs, merge.Both} {
		if take != side.String() {
			continue
		}
		if _, err := objectstore.ParseHash(path); err == nil {
			return Choice{Transaction: path, Take: side, FollowsReferences: follows, HasNoReferences: stays}, nil
		}
		c, err := ParsePath(path)
		c.Take, c.FollowsReferences, c.HasNoReferences = side, follows, stays
		return c, err
	}
	return SetPath(l, into, path, value)
}

// SetPath returns the choice that sets one cell in a merge into a branch (empty: the current one). It reads text by the type of
// the column; nil means NULL.
func SetPath(l *ledger.Ledger, into, path string, text *string) (Choice, error) {
	choice, err := ParsePath(path)
	if err != nil {
		return choice, err
	}
	choice.Take = merge.Value
	if choice.Column == "" || choice.Key == nil {
		return choice, fault.New(fault.InvalidChoice, "aergo resolve --set 'shop.item[tea].price=475'", "%s does not name a single cell, but a value can be set for only one column of one row", path)
	}
	contract, _, err := l.Contract(into, choice.Contract)
	if err != nil {
		return choice, err
	}
	if t := contract.Table(choice.Table); t != nil {
		for _, column := range t.Columns {
			if !strings.EqualFold(column.Name, choice.Column) {
				continue
			}
			if text == nil {
				if column.NotNull {
					err = fault.New(fault.ArgumentMismatch, "aergo conflicts", "%s cannot be set to NULL, because the column is NOT NULL", path)
				}
				return choice, err
			}
			// Parse the value like an argument of the same type.
			set := &sqlcontract.Action{Name: "set", Params: []sqlcontract.Param{{Name: column.Name, Type: column.Type}}}
			args, err := set.ParseArgs(map[string]string{column.Name: *text})
			choice.Value = args[column.Name]
			return choice, err
		}
	}
	return choice, fault.New(fault.InvalidChoice, "aergo conflicts", "%s.%s has no column %s", choice.Contract, choice.Table, choice.Column)
}

// pathText returns a value of a key as ParsePath reads it: quoted like JSON if it would be ambiguous otherwise.
func pathText(text string) string {
	if !strings.ContainsAny(text, `,]"=`) && strings.TrimSpace(text) == text {
		return text
	}
	quoted, _ := json.Marshal(text) // a string always has a JSON form
	return string(quoted)
}
