package jsonview

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Merge is a merge, a cherry-pick or the preview of one.
type Merge struct {
	Kind     string    `json:"kind"`
	Block    string    `json:"block"` // "" with --dry-run
	Source   string    `json:"source"`
	Target   string    `json:"target"`
	Bases    []string  `json:"bases"`
	Included int       `json:"included"`
	Excluded int       `json:"excluded"`
	Verdicts []Verdict `json:"verdicts"`
	Blocks   int       `json:"blocks,omitempty"`   // number of merge blocks if there are several; block is the last one
	Part     string    `json:"part,omitempty"`     // with --dry-run, if the merge needs several blocks: the last source block in the first of them
	Left     int       `json:"left,omitempty"`     // with --dry-run, for a cherry-pick or rebase: number of transactions in later blocks
	Policy   string    `json:"policy,omitempty"`   // branch whose policy decided the kind of merge
	ShownTo  []string  `json:"shown_to,omitempty"` // accounts that could not read the source before
	Uncovers []string  `json:"uncovers,omitempty"` // changes of read rules after which somebody may read more
	Approved []string  `json:"approved,omitempty"` // accounts that approved the merge, if the branch needs approvals
	Missing  int       `json:"missing_approvals,omitempty"`

	Overwritten []Overwritten `json:"overwritten,omitempty"` // changes of the target since the merge base that the merge overwrites

	OverwrittenUnknown string `json:"overwritten_unknown,omitempty"` // why this replica cannot list them

	TakenBack []Verdict `json:"taken_back,omitempty"` // calls that no longer count on the target, because the source has excluded them

	Skipped []Call `json:"skipped,omitempty"` // calls that a cherry-pick has left out, because their meaning has changed

	Void      []string `json:"void_approvals,omitempty"` // accounts that approved another effect than the merge has now
	Restarted bool     `json:"restarted,omitempty"`      // the branch has begun again at target, and the verdicts are about its own calls

	Adopted []Adopted `json:"adopted,omitempty"`

	Proposals []Proposal `json:"proposals,omitempty"`
	Effect    string     `json:"effect,omitempty"` // hash of their row changes, which an approval names

	// Only for a merge by cell. With --dry-run, every kind of merge has changes.
	NewRowids     []string     `json:"new_rowids,omitempty"`      // tables in which rows keep their primary key, but get another rowid
	ByCellBecause string       `json:"by_cell_because,omitempty"` // why an automatic merge became one
	SideEffects   []SideEffect `json:"side_effects,omitempty"`
	Rows          int          `json:"rows,omitempty"` // rows that at least one side changed
	Changes       []Row        `json:"changes,omitempty"`
	Conflicts     []Conflict   `json:"conflicts,omitempty"`

	// Only for an existing merge block: its patch, and the choices of its producer.
	Patch  string   `json:"patch,omitempty"`
	Chosen []Choice `json:"chosen,omitempty"`

	Schema []SchemaChange `json:"schema,omitempty"` // changes of the target's contracts and plain databases

	Joined []Joined `json:"joined,omitempty"` // contracts of which both sides deployed a new version

	Preview *Preview `json:"preview,omitempty"`
}

// Proposal is a change that needs the approval of somebody who has the right to make it.
type Proposal struct {
	Call
	Owner      string `json:"owner"`
	AcceptedBy string `json:"accepted_by,omitempty"`
}

// SideEffect has the other cells of a call that has written a conflicting cell.
type SideEffect struct {
	Call      Call          `json:"call"`
	Side      string        `json:"side"` // ours or theirs
	Cells     []ChangedCell `json:"cells"`
	Withdrawn bool          `json:"withdrawn"` // the merge has removed these differences; otherwise they stay
}

// ChangedCell is what a call did to a cell, or to a row that it has inserted or deleted.
type ChangedCell struct {
	Path    string `json:"path"`
	Old     any    `json:"old"`
	New     any    `json:"new"`
	Deleted bool   `json:"deleted,omitempty"`
}

func sideEffectOf(e repo.SideEffect) SideEffect {
	j := SideEffect{Call: CallOf(e.Call), Side: "ours", Withdrawn: e.Withdrawn}
	if e.Theirs {
		j.Side = "theirs"
	}
	for _, c := range e.Cells {
		j.Cells = append(j.Cells, ChangedCell{c.Path.String(), Cell(c.Old), Cell(c.New), c.Deleted})
	}
	return j
}

// Choice is a choice for a conflict.
type Choice struct {
	Path  string `json:"path"`
	Take  string `json:"take"` // ours, theirs, set
	Value any    `json:"value,omitempty"`
}

func ChoiceOf(c ledger.Chosen) Choice {
	path := ConflictPath(repo.Conflict{Contract: c.Contract, Table: c.Table, Key: c.Key, Column: c.Column})
	return Choice{path, c.Take.String(), Cell(c.Value)}
}

// Overwritten is a change of the target that a merge overwrites.
type Overwritten struct {
	Row   Row    `json:"row"`              // its field old has the value of the target before the merge
	OldBy *Cause `json:"old_by,omitempty"` // who set the old value
}

// Verdict is the decision of a merge about a transaction.
type Verdict struct {
	Call
	Verdict  string `json:"verdict"` // included or excluded; the result of a merge also has different, which means included, but with another effect than on its branch
	Changes  []Row  `json:"changes"`
	NoEffect bool   `json:"no_effect,omitempty"` // included, but it changes no row here, although it did on its branch
	Restated bool   `json:"restated,omitempty"`  // its change has arrived in a transaction that the merging account has signed
}

func MergeOf(m repo.MergeResult) Merge {
	j := Merge{
		Kind: m.Kind, Block: ID(m.Block), Source: ID(m.Source), Target: ID(m.Target), Bases: IDs(m.Bases), Included: m.Included, Excluded: m.Excluded,
		Verdicts: []Verdict{}, Part: ID(m.Part), Left: m.Left, Policy: m.Policy, Rows: m.Rows, Conflicts: Conflicts(m.Conflicts), Patch: ID(m.Patch),
		Approved: Accounts(m.Approved), Missing: m.Missing, ShownTo: Accounts(m.Shown), Uncovers: m.Uncovered, Chosen: slicesx.Map(m.Chosen, ChoiceOf), Changes: Rows(m.Changes),
		Void: Accounts(m.Void), Restarted: m.Restarted, NewRowids: m.NewRowids, ByCellBecause: m.ByCellBecause, SideEffects: slicesx.Map(m.SideEffects, sideEffectOf),
	}
	j.Schema = SchemaChanges(m.Schema)
	for _, p := range m.Proposals {
		j.Effect, j.Proposals = ID(m.Effect), append(j.Proposals, Proposal{CallOf(p.CallSummary), string(p.Owner), string(p.AcceptedBy)})
	}
	for _, w := range m.Adopted {
		j.Adopted = append(j.Adopted, Adopted{string(w.Account), w.Transactions, w.Reason, w.IsRevoked})
	}
	if m.Blocks > 1 {
		j.Blocks = m.Blocks
	}
	for _, v := range m.Verdicts {
		j.Verdicts = append(j.Verdicts, Verdict{CallOf(v.CallSummary), VerdictWord(v), Rows(v.Changes), v.NoEffect, v.Restated})
	}
	for _, c := range m.Skipped {
		call := CallOf(c)
		call.Status = "skipped"
		j.Skipped = append(j.Skipped, call)
	}
	for _, v := range m.TakenBack {
		j.TakenBack = append(j.TakenBack, Verdict{CallOf(v.CallSummary), VerdictWord(v), Rows(nil), false, false})
	}
	return j
}

// VerdictWord is the verdict in one word.
func VerdictWord(v ledger.Verdict) string {
	switch {
	case !v.Included:
		return "excluded"
	case v.Different:
		return "different"
	}
	return "included"
}

// Joined is a contract of which both sides of a merge deployed a version.
type Joined struct {
	Contract string `json:"contract"`
	File     string `json:"file"` // file with both changes
	Open     int    `json:"open"` // number of places in the file that a person must edit
}

// Preview has what only the preview of a merge contains.
type Preview struct {
	Calls  []CallCount `json:"calls"`  // calls of the source that the target does not have
	Guards []Guard     `json:"guards"` // conditions that a merge by cell does not check again
}

// CallCount counts calls of one action by one account.
type CallCount struct {
	What    string `json:"what"`
	Account string `json:"account"`
	Count   int    `json:"count"`
}

// Guard is a REQUIRE that a merge by cell does not check again.
type Guard struct {
	Contract string `json:"contract"`
	Action   string `json:"action"`
	Line     int    `json:"line"`
	Require  string `json:"require"`
	Calls    int    `json:"calls"`
}

func PreviewOf(p repo.MergeResult) Merge {
	j := MergeOf(p)
	if p.Kind == "up to date" {
		return j
	}
	j.Preview = &Preview{
		Calls:  slicesx.Map(p.Calls, func(c repo.CallCount) CallCount { return CallCount{c.What, string(c.Account), c.Count} }),
		Guards: slicesx.Map(p.Guards, func(g repo.Guard) Guard { return Guard{g.Contract, g.Action, g.Line, g.Condition, g.Calls} }),
	}
	return j
}

// Conflict is a cell or row that a merge cannot decide.
type Conflict struct {
	Kind     string         `json:"kind"`
	Path     string         `json:"path"` // PATH for aergo resolve
	Contract string         `json:"contract"`
	Table    string         `json:"table"`
	Key      map[string]any `json:"key"`
	Column   string         `json:"column,omitempty"` // none: the whole row
	Base     map[string]any `json:"base"`             // null: no row
	Ours     map[string]any `json:"ours"`
	Theirs   map[string]any `json:"theirs"`
	Merged   map[string]any `json:"merged,omitempty"` // for a row that would violate a constraint, the merged row
	Rule     string         `json:"rule,omitempty"`
	Code     string         `json:"code,omitempty"`
	Text     string         `json:"text,omitempty"`
	OursBy   []Call         `json:"ours_by"`
	TheirsBy []Call         `json:"theirs_by"`

	// Only for a conflict about a whole SQL transaction or import. Its path is the id for aergo resolve --leave-out or --accept.
	Unit []Call     `json:"unit,omitempty"` // its transactions
	Rows []Conflict `json:"rows,omitempty"` // some of the rows concerned
}

// Conflicts gives conflicts as records; nil for none.
func Conflicts(list []repo.Conflict) []Conflict {
	var out []Conflict
	for _, c := range list {
		side := func(in bool, cells []any) map[string]any {
			if !in {
				return nil
			}
			return Object(c.Columns, cells)
		}
		j := Conflict{Kind: c.Kind, Path: ConflictPath(c), Contract: c.Contract, Table: c.Table, Key: Object(c.KeyNames, c.Key), Column: c.Column,
			Base: side(c.InBase && !c.BaseUnknown, c.Base), Ours: side(c.InOurs, c.Ours), Theirs: side(c.InTheirs, c.Theirs), Merged: side(c.Merged != nil, c.Merged),
			Rule: c.Rule, Code: c.Code, Text: c.Text, OursBy: slicesx.Map(c.OursBy, CallOf), TheirsBy: slicesx.Map(c.TheirsBy, CallOf)}
		if len(c.Unit) > 0 {
			j.Unit, j.Rows = slicesx.Map(c.Unit, CallOf), Conflicts(c.Rows)
		}
		out = append(out, j)
	}
	return out
}

// ConflictPath returns the path of a conflict: shop.item[tea].price. A text in the key is quoted
// like JSON if it would be ambiguous otherwise. For a unit of work, it is the id of its first transaction.
func ConflictPath(c repo.Conflict) string {
	if len(c.Unit) > 0 {
		return c.Unit[0].Transaction.String()
	}
	keys := make([]string, len(c.Key))
	for i, v := range c.Key {
		keys[i] = sqlvalue.CellText(v)
		if text, ok := v.(string); ok && (strings.ContainsAny(text, `,]"=`) || strings.TrimSpace(text) != text || strings.ContainsFunc(text, Steers)) {
			keys[i] = quoted(text)
		}
	}
	path := c.Contract + "." + c.Table + "[" + strings.Join(keys, ",") + "]"
	if c.Column != "" {
		path += "." + c.Column
	}
	return path
}

// quoted returns a JSON string without characters that control a terminal.
func quoted(text string) string {
	var b strings.Builder
	b.WriteByte('"')
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			b.WriteByte('\\')
			b.WriteRune(r)
		case Steers(r):
			b.WriteString(fmt.Sprintf(`\u%04x`, r))
		default:
			b.WriteRune(r)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// Revert is the result of a revert.
type Revert struct {
	Of          string     `json:"of"` // block
	OfTx        string     `json:"of_tx,omitempty"`
	Block       string     `json:"block"` // "" with --dry-run, or with conflicts
	Transaction string     `json:"transaction"`
	Changes     []Row      `json:"changes"`
	Conflicts   []Conflict `json:"conflicts,omitempty"`
}

// Rebase is the result of a rebase.
type Rebase struct {
	Branch string `json:"branch"`
	From   string `json:"from"`
	To     string `json:"to"`
	Merge  Merge  `json:"merge"`
}

// Approval is an approval of a merge.
type Approval struct {
	Branch  string `json:"branch"`
	Source  string `json:"source"`
	Account string `json:"account"`
	Created string `json:"created"`
}

func ApprovalOf(p request.KeptApproval) Approval {
	return Approval{p.Branch, ID(p.Source), string(p.Account), Time(p.Created)}
}

func RevertOf(r repo.RevertResult) Revert {
	return Revert{ID(r.Of), ID(r.OfTx), ID(r.Block), ID(r.Transaction), Rows(r.Changes), Conflicts(r.Conflicts)}
}

func RebaseOf(r repo.RebaseResult) Rebase {
	return Rebase{r.Branch, ID(r.From), ID(r.To), MergeOf(r.MergeResult)}
}

// Adopted is the work of one author that a merge signs again, because the target does not admit its signatures.
type Adopted struct {
	Account      string `json:"account"`
	Transactions int    `json:"transactions"`
	Reason       string `json:"reason"`
	Revoked      bool   `json:"revoked,omitempty"` // a revoked key has signed it
}
