package mergerequest

import (
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// After a restore, one request can have different numbers in two histories. These methods recognise it and its entries without the number.

// WasOpenedBy reports whether the call that opened the request has a signer and a time.
func (q Request) WasOpenedBy(signer objectstore.Account, created time.Time) bool {
	return len(q.Entries) > 0 && q.Entries[0].Author == signer && q.Entries[0].Time.Equal(created)
}

// HasSameOpening reports whether the same signed call has opened two requests.
func (q Request) HasSameOpening(other Request) bool {
	if len(q.Entries) == 0 {
		return false
	}
	first := q.Entries[0]
	return other.WasOpenedBy(first.Author, first.Time) && other.Entries[0].Source == first.Source
}

// IsDeclined reports whether the request has ended without a merge.
func (q Request) IsDeclined() bool { return q.State == string(Refused) || q.State == string(Withdrawn) }

var kindOfAction = map[string]Kind{
	"amend": Updated, "comment": Commented, "approve": Approved, "refuse": Refused, "withdraw": Withdrawn, "finish": Merged,
}

// HasEntryOf reports whether the request has the entry that a signer's call would add.
func (q Request) HasEntryOf(signer objectstore.Account, c repo.Call) bool {
	arg := func(name string) string {
		text, _ := c.Args[name].(string) // an action lacks the arguments of the other ones
		return text
	}
	added := Entry{Kind: kindOfAction[c.Action], Title: arg("title"), Text: arg("body") + arg("description"), Row: arg("path"), Source: arg("source")}
	added.decodeReview()
	return slices.ContainsFunc(q.Entries, func(e Entry) bool {
		hasSameText := e.Title == added.Title && e.Text == added.Text && e.Row == added.Row
		return e.Author == signer && e.Kind == added.Kind && e.Source == added.Source && hasSameText
	})
}
