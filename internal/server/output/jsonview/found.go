package jsonview

import "github.com/aergo-git/aergo-git/ledger"

// Found says where a value is.
type Found struct {
	Place       string `json:"place"` // arguments, result, row, key, statement, source, message or request
	Block       string `json:"block,omitempty"`
	Transaction string `json:"transaction,omitempty"`
	Row         string `json:"row,omitempty"`
}

// Places describes where values are, each place once.
func Places(l *ledger.Ledger, values []ledger.Value) []Found {
	found, seen := []Found{}, map[Found]bool{}
	for _, v := range values {
		f := Found{Place: string(v.Place), Transaction: ID(v.Transaction)}
		if v.Row.Key != nil {
			f.Transaction, f.Row = "", l.RowName(v.Block, v.Row)
		} else if v.Transaction.IsZero() {
			f.Block = ID(v.Block)
		}
		if !seen[f] {
			seen[f], f.Block = true, ID(v.Block)
			found = append(found, f)
		}
	}
	return found
}
