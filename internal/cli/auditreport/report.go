package auditreport

import (
	"time"

	"github.com/aergo-git/aergo-git/objectstore"
)

// A Report is what both formats show.
type Report struct {
	Recipe
	Signer    string // of the report
	Scope     string // branch and period in words
	Facts     [][2]string
	Gaps      []string // what the lists lack
	NotProven []string
	Changes   []change
	lists

	erasedLater bool // it lacks data that was not erased as of Recipe.Directory
}

// lists are the sections of a report that are plain tables.
type lists struct{ rights, contracts, merges, excluded, erasures, stamps, signers table }

// A table has cells of the ledger's types, and of the types time.Time, objectstore.Hash, mark and sourceDiff.
type table struct {
	Title, About string
	Columns      []string
	Rows         [][]any
}

func (t *table) add(cells ...any) { t.Rows = append(t.Rows, cells) }

// A change is a transaction that has changed rows outside an action.
type change struct {
	Number      int // in the report, from 1
	Time        time.Time
	Block       int64 // number of the block with which it reached the branch
	BlockID     objectstore.Hash
	Transaction objectstore.Hash

	Kind, Signer, Message, Text string

	Route  string // how it came from another branch, or ""
	Rows   int
	Groups []*group
}

// A group has the rows of one table to which a change did the same.
//
// Inserted and deleted rows are whole, and begin with their key. Updated ones have key, column, old and new value. Chosen ones have
// key, column, choice and value.
type group struct {
	Verb string
	keys int // number of key columns of a whole row
	table
}

const (
	inserted = "inserted"
	updated  = "updated"
	deleted  = "deleted"
	chosen   = "chosen" // by a person, in a conflict
)

const (
	changesTitle = "Changes outside actions"
	changesAbout = "Ad-hoc SQL, row changes, imports, migrations, reverts, restores, merges by cell and proposals."
)

func newLists() lists {
	list := func(title, about string, columns ...string) table {
		return table{Title: title, About: about, Columns: columns}
	}
	return lists{
		rights: list("Rights", "Changes of roles, keys, branches and links, and the other operations of the directory.",
			"Time", "Recorded in", "Signer", "What", "Message", "Id"),
		contracts: list("Contracts", "Deployed versions, each compared with the one before.",
			"Time", "Block", "Signer", "Contract", "Version", "Message", "Transaction", "Source"),
		merges: list("Merges", "Merges and cherry-picks, also those on the merged branches. A fast-forward leaves no record.",
			"Time", "Block", "Signer", "What", "Approved by", "Included", "Excluded", "Message", "Merge"),
		excluded: list("Excluded by merges", "Transactions that a merge has left out. A later merge or cherry-pick may have brought them.",
			"Time", "Block", "Signer", "What", "Reason", "Message", "Transaction", "Merge"),
		erasures: list("Erasures", "Erasures since the start of the period. Later ones count, because they can remove its values.",
			"Time", "Recorded in", "Signer", "What", "Message", "Id"),
		stamps: list("Stamps", "Statements of outside witnesses that a block, and all before it, existed no later than a time. Unless verified, a stamp proves nothing.",
			"No later than", "Block", "Witness", "Verified by the signer", "Id"),
		signers: list("Signers", "The accounts behind the names, with all their transactions in the period's blocks.",
			"Name", "Account", "Transactions", "Refused or excluded"),
	}
}

// Lists returns the sections after the changes. A report of a failure has none.
func (r *Report) Lists() []table {
	if r.Claims.Outcome == outcomeFailed {
		return nil
	}
	return []table{r.rights, r.contracts, r.merges, r.excluded, r.erasures, r.stamps, r.signers}
}

// Totals counts the changes by kind and signer, in the order of their first appearance.
func (r *Report) Totals() table {
	totals := table{Title: "Totals", Columns: []string{"Kind", "Signer", "Changes", "Rows"}}
	rows := map[[2]string][]any{}
	for _, c := range r.Changes {
		key := [2]string{c.Kind, c.Signer}
		if rows[key] == nil {
			rows[key] = []any{c.Kind, c.Signer, int64(0), int64(0)}
			totals.add(rows[key]...)
		}
		row := rows[key]
		row[2], row[3] = row[2].(int64)+1, row[3].(int64)+int64(c.Rows)
	}
	return totals
}
