package jsonview

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/ledger/history"
)

// Author is a call that wrote some cells of a change which a merge has signed.
type Author struct {
	Columns []string `json:"columns"`
	Block   string   `json:"block"`
	Time    string   `json:"time"`
	Call    Call     `json:"call"`
}

// CauseOf returns the call that changed a row, without the authors of its values.
func CauseOf(e history.RowEntry) Cause {
	return Cause{Block: ID(e.Block), Number: e.Number, Time: Time(e.Time), Call: CallOf(e.Call)}
}

// CauseWithAuthors is CauseOf with the authors. It may have to read a merged branch.
func CauseWithAuthors(ctx context.Context, e history.RowEntry) (Cause, error) {
	authors, err := e.Authors(ctx)
	if err != nil {
		return Cause{}, err
	}
	cause := CauseOf(e)
	for _, a := range authors {
		cause.Authors = append(cause.Authors, Author{Columns: a.Columns, Block: ID(a.Block), Time: Time(a.Time), Call: CallOf(a.Call)})
	}
	return cause, nil
}

// AuthorOf returns who wrote the cell of a column. For a column that no author lists, such as one of the key, it returns the
// earliest author. Without authors it returns the signer.
func (c Cause) AuthorOf(column string) Author {
	author := Author{Block: c.Block, Time: c.Time, Call: c.Call}
	for _, author = range c.Authors {
		if slices.Contains(author.Columns, column) {
			break
		}
	}
	return author
}

// BlameAuthor is the transaction that wrote the latest value of a row.
type BlameAuthor struct {
	Transaction string `json:"transaction"`
	Account     string `json:"account"`
	SignedBy    string `json:"signed_by,omitempty"`
	Message     string `json:"message,omitempty"`
}
