package jsonview

import (
	"io"
	"strings"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// WriteDiff writes what Write does for a Diff, without holding its rows. After an error the document is incomplete.
func WriteDiff(w io.Writer, from, to objectstore.Hash, schema []SchemaChange, rows func(func(ledger.RowDiff) error) error) error {
	const indent = "\n    "
	var withoutRows strings.Builder
	err := Write(&withoutRows, Diff{From: ID(from), To: ID(to), Schema: schema, Changes: []Row{}})
	if err != nil {
		return err
	}
	before := strings.TrimSuffix(withoutRows.String(), "]\n}\n")
	end := before
	err = rows(func(d ledger.RowDiff) error {
		var text strings.Builder
		err := Write(&text, Row(d))
		if err == nil {
			_, err = io.WriteString(w, before+indent+strings.ReplaceAll(strings.TrimSpace(text.String()), "\n", indent))
		}
		before, end = ",", "\n  "
		return err
	})
	if err == nil {
		_, err = io.WriteString(w, end+"]\n}\n")
	}
	return err
}
