package jsonview

import (
	"encoding/json"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Event is an event in the result of a call.
type Event struct {
	Contract string         `json:"contract"`
	Name     string         `json:"name"`
	Fields   map[string]any `json:"fields" doc:"the event's values, by field name"`
}

// Events gives events as records.
func Events(events []sqlcontract.Event) []Event {
	return slicesx.Map(events, func(e sqlcontract.Event) Event { return Event{e.Contract, e.Name, Object(e.Fields, e.Values)} })
}

// Result answers call and deploy.
type Result struct {
	Call        string           `json:"call,omitempty"`
	Contract    string           `json:"contract,omitempty" doc:"for a deploy, the contract name"`
	Version     int              `json:"version,omitempty" doc:"for a deploy, the new version"`
	Plan        []string         `json:"plan,omitempty" doc:"for a deploy, the changes that it makes"`
	Class       string           `json:"class,omitempty" doc:"for a deploy, the classification of its changes"`
	Status      string           `json:"status" doc:"ok, failed or excluded; waiting or not admitted if the transaction is in no block"`
	Code        string           `json:"code,omitempty" doc:"error code if the status is not ok; see aergo explain CODE"`
	Reason      string           `json:"reason,omitempty" doc:"error message if the status is not ok"`
	Transaction string           `json:"transaction,omitempty" doc:"transaction id"`
	Block       string           `json:"block,omitempty" doc:"id of the block that contains the transaction"`
	Stage       string           `json:"stage,omitempty" enum:"promised,sealed,final" doc:"promised: the producer signed a promise of the block; sealed: the block is on the producer's disk; final: a validator quorum has made it irreversible"`
	Branch      string           `json:"branch,omitempty"`
	Repeated    bool             `json:"repeated,omitempty" doc:"true if the transaction ran earlier and this is its original receipt"`
	Waiting     bool             `json:"waiting,omitempty" doc:"true if the transaction is queued for the branch's producer"`
	Proposed    bool             `json:"proposed,omitempty" doc:"true for a proposal, which a merge brings only with an approval"`
	Gas         uint64           `json:"gas" doc:"gas used by the transaction"`
	Fee         uint64           `json:"fee,omitempty" doc:"fee paid, in billionths of the ledger's coin"`
	Payer       string           `json:"payer,omitempty" doc:"account that paid the fee"`
	Columns     []string         `json:"columns,omitempty" doc:"column names of the returned rows"`
	Rows        []map[string]any `json:"rows,omitzero" doc:"rows that the action returned"`
	Events      []Event          `json:"events,omitempty"`
	Changes     []Row            `json:"changes" doc:"rows that changed; empty if repeated"`
}

func ResultOf(res repo.Result) Result {
	r, stage := res.Receipt, ""
	if res.Final {
		stage = "final"
	} else if !res.Block.IsZero() {
		stage = "sealed"
	}
	return Result{
		Status: r.Status.String(), Code: r.Code, Reason: ReasonOf(r), Transaction: ID(res.Transaction),
		Block: ID(res.Block), Stage: stage, Branch: res.Branch, Repeated: res.Repeated, Proposed: res.Proposed, Gas: r.Gas, Fee: r.Fee, Payer: r.Payer, Columns: r.Columns,
		Rows: Objects(r.Columns, r.Rows), Events: Events(r.Events), Changes: Rows(res.Changes),
	}
}

// ReasonOf explains why a transaction was refused; it returns "" if it was not.
func ReasonOf(r sqlcontract.Receipt) string {
	if r.Status == sqlcontract.StatusOK || r.Status == 0 {
		return ""
	}
	return sqlcontract.Explain(r)
}

// EmittedEvent is a line of events.
type EmittedEvent struct {
	Contract    string          `json:"contract"`
	Name        string          `json:"name"`
	Fields      json.RawMessage `json:"fields"`
	Transaction string          `json:"transaction"`
	Block       string          `json:"block"`
	Number      int64           `json:"number"`
	Time        string          `json:"time"`
	ID          string          `json:"id"`
}

// EventID returns the id of the event with an index among those of its transaction. It is the same on every replica and branch.
func EventID(transaction string, index int) string { return transaction + "." + strconv.Itoa(index) }

// Bisect names the call that changed the answer of a query. Without a call, the answers at both ends are equal.
type Bisect struct {
	Call        string   `json:"call,omitempty"`
	Transaction string   `json:"transaction,omitempty"`
	Account     string   `json:"account,omitempty"`
	Block       string   `json:"block,omitempty"`
	Number      uint64   `json:"number,omitempty"`
	Time        string   `json:"time,omitempty"`
	Before      Answered `json:"before"`
	After       Answered `json:"after"`
	Good        string   `json:"good"` // the blocks at the ends of the search
	Bad         string   `json:"bad"`
}

// Answered is the result of a query.
type Answered struct {
	Columns []string         `json:"columns"`
	Rows    []map[string]any `json:"rows"`
	Refused string           `json:"refused,omitempty"` // why it has no answer
}

// Transaction is a transaction with its receipt.
type Transaction struct {
	Transaction string           `json:"transaction" doc:"transaction id"`
	Call        string           `json:"call" doc:"human-readable form of the call"`
	Kind        string           `json:"kind" doc:"call, deploy or patch"`
	Contract    string           `json:"contract"`
	Action      string           `json:"action,omitempty"`
	Args        map[string]any   `json:"args" nullable:"true" doc:"arguments of the call; null if they were erased"`
	Account     string           `json:"account" doc:"account that signed the transaction"`
	SignedBy    string           `json:"signed_by,omitempty" csv:"-" doc:"the admin who signed for the account, if the team holds it"`
	Created     string           `json:"created"`
	Expiry      string           `json:"expiry" doc:"time after which no block may include the transaction"`
	GasLimit    uint64           `json:"gas_limit"`
	Message     string           `json:"message,omitempty" doc:"the signer's message"`
	Provenance  string           `json:"provenance,omitempty" doc:"id of the private transaction that this one repeats"`
	Origin      string           `json:"origin,omitempty" doc:"id of the origin ledger, if the transaction was signed for it"`
	Blocks      []string         `json:"blocks" doc:"all blocks that contain the transaction"`
	Branches    []string         `json:"branches" doc:"all branches that contain the transaction"`
	Block       string           `json:"block" doc:"block from which this receipt is taken"`
	Number      uint64           `json:"number" doc:"block number"`
	Position    int              `json:"position" doc:"position in the block, starting at 0"`
	Status      string           `json:"status" doc:"ok, failed or excluded"`
	Restated    bool             `json:"restated,omitempty" doc:"true if it is excluded, but another transaction has brought its change"`
	Code        string           `json:"code,omitempty" doc:"error code if the status is not ok; see aergo explain CODE"`
	Reason      string           `json:"reason,omitempty" doc:"error message if the status is not ok"`
	Why         *Refusal         `json:"why,omitempty"`
	Gas         uint64           `json:"gas" doc:"gas used by the transaction"`
	Fee         uint64           `json:"fee,omitempty" doc:"fee paid, in billionths of the ledger's coin"`
	Payer       string           `json:"payer,omitempty" doc:"account that paid the fee"`
	Columns     []string         `json:"columns,omitempty" doc:"column names of the returned rows"`
	Rows        []map[string]any `json:"rows,omitzero" doc:"rows that the action returned"`
	Events      []Event          `json:"events,omitempty"`
	Changes     []Row            `json:"changes" doc:"rows that changed"`
	Trace       *Trace           `json:"trace,omitempty"` // absent if the transaction was not executed again
}

// Trace describes what each statement did. Gas is in units of 1/64; the sum, rounded up, is the
// gas of the transaction.
type Trace struct {
	Statements []Statement `json:"statements"`
	Rest       uint64      `json:"rest_gas_64"` // gas that belongs to no statement
	RestWork   uint64      `json:"rest_work_64,omitempty"`
}

// Statement is what one statement of an action did.
type Statement struct {
	Contract string `json:"contract"`
	Action   string `json:"action"`
	Depth    int    `json:"depth"` // 0 for the called action, 1 for an action that it calls, and so on
	Line     int    `json:"line"`
	Text     string `json:"text"`
	Runs     int    `json:"runs"`
	Rows     int    `json:"rows"`
	Changes  int    `json:"changes"`
	True     int    `json:"true,omitempty"`
	False    int    `json:"false,omitempty"`
	Gas      uint64 `json:"gas_64"`
	Work     uint64 `json:"work_64,omitempty"` // counts towards the gas limit, but is not in the receipt of engine 2
	Failed   bool   `json:"failed,omitempty"`
}

func TraceOf(t *sqlcontract.Report) *Trace {
	if t == nil {
		return nil
	}
	j := Trace{Statements: make([]Statement, len(t.Lines)), Rest: t.Rest, RestWork: t.RestWork}
	for i, l := range t.Lines {
		j.Statements[i] = Statement{l.Contract, l.Action, l.Depth, l.Line, l.Text, l.Runs, l.Rows, l.Changes, l.True, l.False, l.Gas, l.Work, l.Failed}
	}
	return &j
}

// Refusal explains why a contract refused a call.
type Refusal struct {
	Contract string   `json:"contract,omitempty"`
	Action   string   `json:"action,omitempty"`
	Line     int      `json:"line,omitempty"`
	Rule     string   `json:"rule,omitempty"`
	Values   []Value  `json:"values,omitempty"`
	Looked   []Looked `json:"looked,omitempty"`
	Notes    []string `json:"notes,omitempty"`
	Owner    string   `json:"owner,omitempty"`
	Roles    []string `json:"roles,omitempty"`
	Excerpt  string   `json:"excerpt,omitempty"`
}

// Value is a named value that a refusal shows.
type Value struct {
	Name  string `json:"name"`
	Value any    `json:"value"`
}

// Looked is a query of a refusal with the rows that it found.
type Looked struct {
	Title string           `json:"title"`
	Rows  []map[string]any `json:"rows"` // empty: no row matched
	More  bool             `json:"more,omitempty"`
}

func RefusalOf(f *sqlcontract.Refusal) *Refusal {
	if f == nil {
		return nil
	}
	j := Refusal{Contract: f.Contract, Action: f.Action, Line: f.Line, Rule: f.Rule, Notes: f.Notes,
		Owner: string(f.Owner), Roles: f.Roles, Excerpt: f.Excerpt}
	for _, v := range f.Values {
		j.Values = append(j.Values, Value{v.Name, Cell(v.Value)})
	}
	for _, l := range f.Looked {
		rows := Objects(l.Columns, l.Rows)
		if rows == nil {
			rows = []map[string]any{}
		}
		j.Looked = append(j.Looked, Looked{l.Title, rows, l.More})
	}
	return &j
}

// TransactionOf makes the record of a transaction; trace is nil if it was not executed again.
func TransactionOf(t ledger.TransactionInfo, trace *sqlcontract.Report) Transaction {
	rc := t.Receipt
	j := Transaction{
		Transaction: ID(t.ID), Call: t.Text, Kind: t.Kind, Contract: t.Contract, Action: t.Action, Args: Cells(t.Args),
		Account: string(t.Account), Created: Time(t.Created), Expiry: Time(t.Expiry), GasLimit: t.GasLimit, Provenance: ID(t.Provenance), Origin: ID(t.Origin),
		Blocks: IDs(t.Blocks), Branches: append([]string{}, t.Branches...), Block: ID(t.Block), Number: t.Number, Position: t.Position,
		Status: rc.Status.String(), Code: rc.Code, Reason: ReasonOf(rc), Gas: rc.Gas, Fee: rc.Fee, Payer: rc.Payer, Columns: rc.Columns,
		Rows: Objects(rc.Columns, rc.Rows), Events: Events(rc.Events), Changes: Rows(t.Changes), Trace: TraceOf(trace), Message: t.Message,
		SignedBy: string(t.SignedBy),
	}
	j.Restated = merge.Restated(rc)
	if trace != nil {
		j.Why = RefusalOf(trace.Refusal)
	}
	return j
}

// Update is a move of a branch's head, usually by one new block.
type Update struct {
	Block   string       `json:"block" doc:"id of the new head"`
	Number  uint64       `json:"number" doc:"block number"`
	Time    string       `json:"time"`
	Events  []BlockEvent `json:"events"`
	Rows    []Row        `json:"rows,omitempty" doc:"rows that changed"`
	Missing []string     `json:"missing,omitempty" doc:"reasons why events may be missing"`
}

// BlockEvent is an event with the transaction that emitted it.
type BlockEvent struct {
	Event
	Transaction string `json:"transaction"`
	ID          string `json:"id" doc:"id of the event, the same whenever it is delivered"`
}

// UpdateOf makes the record of an update.
func UpdateOf(u ledger.Update) Update {
	j := Update{Block: ID(u.Block), Number: u.Number, Time: Time(u.Time), Events: []BlockEvent{}, Rows: Rows(u.Rows), Missing: u.Missing}
	for _, e := range u.Events {
		j.Events = append(j.Events, BlockEvent{Event{e.Contract, e.Name, Object(e.Fields, e.Values)}, ID(e.Transaction), EventID(ID(e.Transaction), e.Index)})
	}
	return j
}
