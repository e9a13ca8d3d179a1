package sqlcontract

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// An Execution is what one INSERT, UPDATE or DELETE has done in a Workspace. On engine 2 neither its result nor its gas depends on anything but its
// input and the rows that it reads. So the producer of its block takes the result if these are still the same: see [Session.RunReusing].
type Execution struct {
	input executionInput

	state         objectstore.Hash // the stored state on which it ran
	before, after rowset.Log       // the changes of its transaction without it and with it
	reads         []string         // see Typed.Reads

	written  []RowChange // in the order of the capture
	returned [][]any
	counts   statementCounts
	drawn    []draw

	used    usage
	peak    int           // the largest size that its changes have had; a trigger can shrink a row again
	tier    int           // that its values need
	price   uint64        // of a step at that tier
	elapsed time.Duration // see meter.clock
}

// executionInput is all that decides the result of a statement, besides the rows of its contract.
type executionInput struct {
	engine  uint64
	code    objectstore.Hash // of the contract
	query   *Query
	values  []any // of its parameters
	created int64 // now()
}

func (r *run) inputOf(q *Query) executionInput {
	return executionInput{engine: r.block.Engine, code: r.db.contract.Code, query: q, values: slicesx.Map(q.Params, r.value), created: r.created}
}

func (a executionInput) equals(b executionInput) bool {
	if a.engine != b.engine || a.code != b.code || a.created != b.created || !slices.EqualFunc(a.values, b.values, SameCell) {
		return false
	}
	return a.query.SQL == b.query.SQL || withPositions(a.query) == withPositions(b.query)
}

// withPositions returns the SQL of a query with the positions of its parameters in place of their names, which change when statements are joined.
func withPositions(q *Query) string {
	positions := make(map[string]int, len(q.Params))
	for i, name := range q.Params {
		positions[name] = i + 1
	}

	var sql strings.Builder
	copied := 0
	for token := range aergosql.Scan(q.SQL) {
		if position, isParameter := positions[q.SQL[token.Start:token.End]]; isParameter {
			sql.WriteString(q.SQL[copied:token.Start] + "?" + strconv.Itoa(position))
			copied = token.End
		}
	}
	return sql.String() + q.SQL[copied:]
}

// isSelfContained reports whether a statement that runs now leaves nothing behind that an Execution lacks. That would be loaded
// libraries, or SQLite's count of violated foreign keys.
func (r *run) isSelfContained(q *Query) bool {
	if q.ReadOnly || ir.ProgramOf(q).Once || r.meter.hashesWork() {
		return false
	}
	return len(r.db.contract.Functions) == 0 && !r.db.conn.DeferredFKs()
}

// recordExecution runs a statement of a workspace. If that is the whole step and a block can reuse its result, the step keeps an Execution.
func (r *run) recordExecution(q *Query, take func(row []any) error) (statementCounts, error) {
	step, captured := r.s.open, &r.s.capture
	step.execution = nil // of an attempt at a lower tier
	if !step.KeepsExecution || !r.isWholeStep(q) || !r.isSelfContained(q) {
		return r.executeAdhoc(q, take)
	}

	x := &Execution{input: r.inputOf(q), tier: r.meter.tier, price: r.meter.priceOfStep(q)}
	usedBefore, elapsedBefore := r.meter.usage(), r.meter.elapsed
	r.recording = x
	counts, err := r.executeAdhoc(q, func(row []any) error {
		x.returned = append(x.returned, slices.Clone(row)) // the client's rows are converted in place
		return take(row)
	})
	if err != nil || !r.isSelfContained(q) || step.runs.Len() > 0 {
		return counts, err
	}

	x.written, x.counts = slices.Clone(captured.rows), counts
	x.peak = captured.peak
	x.used, x.elapsed = r.meter.usage().minus(usedBefore), r.meter.elapsed-elapsedBefore
	x.reads = step.Reads
	if step.OneRow && len(x.written) == 1 && r.db.keepsReferences(x.written[0]) {
		x.reads = []string{}
	}
	step.execution = x
	return counts, nil
}

// recordDraw adds a generated value to the execution that is being recorded. A statement that has spilled its rows keeps no execution.
func (r *run) recordDraw(d draw) {
	if r.recording != nil && r.s.open.runs.Len() == 0 {
		r.recording.drawn = append(r.recording.drawn, d)
	}
}

// keepsReferences reports whether a change is an update that leaves the columns of all foreign keys as they are.
func (db *database) keepsReferences(c RowChange) bool {
	l := db.layoutOf(c.Key)
	if l == nil || c.Old == nil || c.New == nil {
		return false
	}
	for _, k := range ir.ForeignKeys(l.Table) {
		if changed, isExact := removedValues(l, k.From, []RowChange{c}); len(changed) > 0 || !isExact {
			return false
		}
	}
	return true
}
