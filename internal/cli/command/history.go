package command

import (
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// CallLine describes a transaction in one line. It names the caller only if the block's producer
// is somebody else.
func (a *Context) CallLine(c ledger.CallSummary, producer objectstore.Account) string {
	s := human.Clean(c.Text)
	if c.SignedBy != "" || c.Account != "" && c.Account != producer {
		s += " by " + a.Signer(c.Account, c.SignedBy)
	}
	if c.Proposed {
		s += " (proposal)"
	}
	if c.Restated {
		return s + "  " + mergeview.Refusal(c)
	}
	if c.Status != sqlcontract.StatusOK && c.Status != 0 {
		s += "  " + a.Paint("31", c.Status.String()+": "+mergeview.Reason(c))
	}
	return s
}

// SignerOf is Signer for the fields of a JSON document.
func (a *Context) SignerOf(account, person string) string {
	return a.Signer(objectstore.Account(account), objectstore.Account(person))
}

// KeyBegin parses the first values of a key; with whole it requires all of them.
func (a *Context) KeyBegin(r *repo.Repository, rev, contract, table string, text []string, whole bool) ([]any, error) {
	k, err := a.Contract(r, rev, contract)
	if err != nil {
		return nil, err
	}
	t := k.Table(table)
	if path, err := request.ParsePath(contract + "." + table); t == nil && err == nil && path.Key != nil {
		words := slicesx.Map(path.Key, human.ShellWord)
		next := "Give each value of the key as an argument: " + contract + "." + path.Table + " " + strings.Join(words, " ")
		return nil, fault.New(fault.NoSuchTable, next, "contract %s has no table %s", contract, table)
	}
	if t == nil {
		names := slicesx.Map(k.Tables, func(t *sqlcontract.Table) string { return t.Name })
		return nil, fault.New(fault.NoSuchTable, suggest.JoinHints(suggest.DidYouMean(table, names), "Its tables: "+strings.Join(names, ", ")), "contract %s has no table %s", contract, table)
	}
	return t.ParseKey(text, whole)
}

// NoteBlock says which block a revision means, if the revision is a time.
func (a *Context) NoteBlock(r *repo.Repository, rev string) {
	_, when, at := strings.Cut(rev, "@")
	if !at {
		when = rev
	}
	if _, _, err := r.Ledger().Period(when); err != nil {
		return
	}
	if b, err := r.Ledger().Block(rev); err == nil {
		a.Note("As of block %s (number %d, %s).", b.ID.Short(), b.Number, a.Date(b.Time))
	}
}

// Chosen prints the choices that have resolved the conflicts of a merge.
func (a *Context) Chosen(list []ledger.Chosen) {
	for _, c := range list {
		a.Say("    %s", human.ChosenText(c))
	}
}

// TableNamed returns CONTRACT.TABLE for the name of a table, or for the name of a contract with
// tables; otherwise "".
func TableNamed(r *repo.Repository, rev, name string) string {
	list, _ := shell.DeployedContracts(r, rev) // after an error the hint may be missing
	for _, c := range list {
		for _, t := range c.Tables {
			if full := c.Name + "." + t.Name; t == c.Table(name) && !personal.Is(c.Name) || c.Name == name || full == name {
				return full
			}
		}
	}
	return ""
}

// Beginning parses a --since that is a time. It returns this time, and the last block before it as
// a revision, or "" if there is none. ok is false if --since is not a time.
func Beginning(r *repo.Repository, since string) (from time.Time, before string, ok bool) {
	from, _, err := r.Ledger().Period(strings.TrimPrefix(since, "@"))
	if err != nil {
		return from, "", false
	}
	before = "@" + from.Add(-time.Millisecond).UTC().Format("2006-01-02T15:04:05.000Z")
	if _, err := r.Ledger().Resolve(before); err != nil {
		before = ""
	}
	return from, before, true
}

// FoundLine returns the cells that show a transaction which a search has found.
func FoundLine(f jsonview.Found) []string {
	short := func(id string) string { return id[:min(len(id), 7)] }
	switch {
	case f.Row != "":
		return []string{"  " + f.Place, human.Clean(f.Row), "block " + short(f.Block)}
	case f.Block == "":
		return []string{"  " + f.Place, short(f.Transaction)}
	case f.Transaction == "":
		return []string{"  " + f.Place, "of a merge", "block " + short(f.Block)}
	}
	return []string{"  " + f.Place, "of transaction " + short(f.Transaction), "block " + short(f.Block)}
}

// ArchivesText names the known archives in parentheses, for a note about missing blocks. It is empty if there are none.
func ArchivesText(l *ledger.Ledger) string {
	list, _ := l.History().Archives() // after an error the hint is left out
	if len(list) == 0 {
		return ""
	}
	return " (archived in " + strings.Join(branch.PlacesOf(list), ", ") + ")"
}
