package pgwire_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// An interleaving is a script for several sessions. The files in testdata/interleavings have this form:
//
//	== NAME                        begins one that is played under READ COMMITTED
//	== NAME @ all                  begins one that is played at each isolation level
//	a: STATEMENT \bind 1|2         a step of the session a; if the session still waits, later steps of others go first
//	a! STATEMENT                   a step that may wait, but ends without a further step
//	  ours: OUTCOME                the port differs from PostgreSQL in the step above
//	  ours @ LEVEL, LEVEL: OUTCOME the same, at some levels
//	  anomaly: RESULT              the anomaly has occurred if all steps with such a line have their results
//
// An outcome is a result, or "after a's COMMIT: RESULT" for a step that has waited. A result is the rows, the tag or a SQLSTATE.
type interleaving struct {
	name   string
	levels []string
	steps  []step
}

type step struct {
	session, sql string
	endsAlone    bool
	ours         map[string]string // by level
	anomaly      string
}

var isolationLevels = []string{"read committed", "repeatable read", "serializable"}

func readInterleavings(t *testing.T, file string) (list []*interleaving) {
	for line := range strings.Lines(string(succeeds(os.ReadFile("testdata/interleavings/" + file)))) {
		line = strings.TrimRight(line, "\n")
		if title, isTitle := strings.CutPrefix(line, "== "); isTitle {
			list = append(list, newInterleaving(title))
		} else if line != "" && line[0] != '#' {
			list[len(list)-1].add(t, line)
		}
	}
	if len(list) == 0 {
		t.Fatalf("%s has no interleaving", file)
	}
	return list
}

func newInterleaving(title string) *interleaving {
	name, hasAllLevels := strings.CutSuffix(title, " @ all")
	if hasAllLevels {
		return &interleaving{name: name, levels: isolationLevels}
	}
	return &interleaving{name: name, levels: isolationLevels[:1]}
}

func (x *interleaving) add(t *testing.T, line string) {
	if line[0] != ' ' {
		x.steps = append(x.steps, step{session: line[:1], sql: line[3:], endsAlone: line[1] == '!', ours: map[string]string{}})
		return
	}

	last := &x.steps[len(x.steps)-1]
	key, text, _ := strings.Cut(strings.TrimSpace(line), ": ")
	key, named, hasLevels := strings.Cut(key, " @ ")
	levels := x.levels
	if hasLevels {
		levels = strings.Split(named, ", ")
	}
	switch key {
	case "anomaly":
		last.anomaly = text
	case "ours":
		for _, level := range levels {
			last.ours[level] = text
		}
	default:
		t.Fatalf("%s has the line %q", x.name, line)
	}
}

// An outcome is what has become of a step.
type outcome struct {
	after  string // the step that has ended its wait, or ""
	result string
	detail string // the message of an error
}

func (o outcome) String() string {
	if o.after == "" {
		return o.result
	}
	return "after " + o.after + ": " + o.result
}

// hasAnomaly reports whether all steps that mark the anomaly have had their results.
func (x *interleaving) hasAnomaly(outcomes []outcome) bool {
	for i, s := range x.steps {
		if s.anomaly != "" && s.anomaly != outcomes[i].result {
			return false
		}
	}
	return true
}

// transcript returns the steps with their outcomes.
func (x *interleaving) transcript(outcomes []outcome) string {
	var text strings.Builder
	for i, s := range x.steps {
		fmt.Fprintf(&text, "%s: %s → %s %s\n", s.session, s.sql, outcomes[i], outcomes[i].detail)
	}
	return text.String()
}

// A stage is a server on which interleavings are played.
type stage struct {
	address func(session string) string
	// waiters returns how many of some sessions wait for a lock.
	waiters func(busy []*pgconn.PgConn) int
	conns   map[string]*pgconn.PgConn
	isStuck bool // a step has not ended, so its locks would stop later plays
}

func (s *stage) conn(session string) *pgconn.PgConn {
	if s.conns == nil {
		s.conns = map[string]*pgconn.PgConn{}
	}
	if c := s.conns[session]; c == nil || c.IsClosed() {
		s.conns[session] = succeeds(pgconn.Connect(ctx, s.address(session)))
	}
	return s.conns[session]
}

func (s *stage) close() {
	for _, c := range s.conns {
		_ = c.Close(ctx) // the server may have ended the session
	}
}

func (s *stage) run(t *testing.T, session, script string) {
	t.Helper()
	if _, err := s.conn(session).Exec(ctx, script).ReadAll(); err != nil {
		t.Fatalf("%s: %v", script, err)
	}
}

// A play is one run of an interleaving.
type play struct {
	*interleaving
	t     *testing.T
	stage *stage

	outcomes []outcome
	running  map[string]int // the step of each busy session
	ended    chan endedStep
	latest   int // the step that has begun last
}

type endedStep struct {
	step int
	outcome
}

// maxPlay ends a play in which a session waits for ever.
const maxPlay = 10 * time.Second

// play returns the outcomes of the steps at an isolation level.
func (s *stage) play(t *testing.T, x *interleaving, level string) []outcome {
	sessions := slices.Compact(slices.Sorted(slices.Values(slicesx.Map(x.steps, func(s step) string { return s.session }))))
	for _, session := range sessions {
		s.run(t, session, "RESET ALL; SET default_transaction_isolation = '"+level+"'")
	}

	p := &play{interleaving: x, t: t, stage: s, outcomes: make([]outcome, len(x.steps)), running: map[string]int{}, ended: make(chan endedStep, len(x.steps))}
	left := make([]int, len(x.steps))
	for i := range left {
		left[i] = i
	}
	for deadline := time.Now().Add(maxPlay); len(left)+len(p.running) > 0; p.settle(deadline) {
		if next := slices.IndexFunc(left, p.canBegin); next >= 0 {
			p.begin(left[next])
			left = slices.Delete(left, next, next+1)
		}
	}

	for _, session := range sessions {
		s.run(t, session, "ROLLBACK")
	}
	return p.outcomes
}

func (p *play) canBegin(step int) bool {
	_, isBusy := p.running[p.steps[step].session]
	return !isBusy
}

func (p *play) begin(step int) {
	s := p.steps[step]
	conn := p.stage.conn(s.session)
	p.running[s.session], p.latest = step, step
	go func() { p.ended <- endedStep{step, outcomeOf(conn, s.sql)} }()
}

// settle returns when each running step has ended, or waits for a lock.
func (p *play) settle(deadline time.Time) {
	for len(p.running) > 0 {
		select {
		case e := <-p.ended:
			p.record(e)
		case <-time.After(3 * time.Millisecond):
			if time.Now().After(deadline) {
				p.stage.isStuck = true
				p.t.Fatalf("these steps do not end: %v\n%s", p.running, p.transcript(p.outcomes))
			}
			if p.allWait() {
				return
			}
		}
	}
}

func (p *play) record(e endedStep) {
	if e.step != p.latest {
		cause := p.steps[p.latest]
		e.after = cause.session + "'s " + strings.Fields(cause.sql)[0]
	}
	p.outcomes[e.step] = e.outcome
	delete(p.running, p.steps[e.step].session)
}

func (p *play) allWait() bool {
	var busy []*pgconn.PgConn
	for session, step := range p.running {
		if p.steps[step].endsAlone {
			return false
		}
		busy = append(busy, p.stage.conns[session])
	}
	return p.stage.waiters(busy) == len(busy)
}

func outcomeOf(c *pgconn.PgConn, line string) outcome {
	sql, bound, _ := strings.Cut(line, ` \bind `)
	values := slicesx.Map(strings.FieldsFunc(bound, func(r rune) bool { return r == '|' }), func(v string) []byte { return []byte(v) })
	result := c.ExecParams(ctx, sql, values, nil, nil, nil).Read()

	failure, isReported := errors.AsType[*pgconn.PgError](result.Err)
	switch {
	case c.IsClosed():
		return outcome{result: "disconnected"}
	case isReported:
		return outcome{result: failure.Code, detail: failure.Message}
	case result.Err != nil:
		return outcome{result: result.Err.Error()}
	case len(result.Rows) == 0:
		return outcome{result: result.CommandTag.String()}
	}

	rows := slicesx.Map(result.Rows, func(row [][]byte) string {
		return strings.Join(slicesx.Map(row, func(v []byte) string { return string(v) }), "|")
	})
	return outcome{result: strings.Join(rows, " ")}
}
