package contracttest

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Action counts the calls of an action in the tests.
type Action struct {
	Contract, Name string
	Line           int
	Called         int // including refused calls
	Refused        int
}

// Condition counts the results of a REQUIRE, IF or ELSEIF in the tests. Calls that a merge runs
// again count, and so do calls by other actions.
type Condition struct {
	Line   int    `json:"line"` // in the contract's source
	Action string `json:"action"`
	Kind   string `json:"kind"`      // REQUIRE or IF
	Text   string `json:"condition"` // in one line
	True   int    `json:"true"`      // how often the condition was true
	False  int    `json:"false"`
}

// Covered tells whether the condition was both true and false.
func (c Condition) Covered() bool { return c.True > 0 && c.False > 0 }

// cover counts what the tests of one ledger reach in the tested contract.
type cover struct {
	actions    []Action
	conditions []Condition
	at         map[int]int // offset of a condition in the source -> its index
}

func newCover(c *sqlcontract.Contract) *cover {
	v := &cover{at: map[int]int{}}
	for _, a := range c.Actions {
		settles := slices.ContainsFunc(c.Rules, func(r sqlcontract.MergeRule) bool { return r.Action == a.Name })
		if a.Constructor || settles {
			continue // no test can call it
		}
		if a.Visibility != sqlcontract.Private {
			v.actions = append(v.actions, Action{Contract: c.Name, Name: a.Name, Line: a.Line})
		}
		for st := range a.Statements() {
			x := Condition{Action: a.Name, Line: st.Line}
			var cond *sqlcontract.Query
			switch {
			case st.Require != nil:
				x.Kind, cond = "REQUIRE", st.Require.Cond
			case st.If != nil:
				x.Kind, cond = "IF", st.If.Cond
			default:
				continue
			}
			x.Text = textOf(c.Source, cond)
			v.at[cond.Offset] = len(v.conditions)
			v.conditions = append(v.conditions, x)
		}
	}
	return v
}

// textOf gives an expression as its author wrote it, in one line.
func textOf(source string, q *sqlcontract.Query) string {
	end := q.Offset + len(q.SQL) - len("SELECT ()")
	return strings.Join(strings.Fields(source[q.Offset:min(end, len(source))]), " ")
}

// see counts the result of a condition.
func (v *cover) see(s sqlcontract.Step) {
	var cond *sqlcontract.Query
	switch st := s.Statement; {
	case st.Require != nil:
		cond = st.Require.Cond
	case st.If != nil:
		cond = st.If.Cond
	default:
		return
	}
	i, ok := v.at[cond.Offset]
	switch {
	case !ok:
	case s.Truth == sqlcontract.True:
		v.conditions[i].True++
	case s.Truth == sqlcontract.False:
		v.conditions[i].False++
	}
}

func (v *cover) action(contract, action string) *Action {
	for i := range v.actions {
		if a := &v.actions[i]; a.Contract == contract && a.Name == action {
			return a
		}
	}
	return nil
}

// add adds the counts of another ledger.
func (f *File) add(v *cover) {
	if f.Actions == nil {
		f.Actions, f.Conditions = v.actions, v.conditions
		return
	}
	for i, a := range v.actions {
		f.Actions[i].Called += a.Called
		f.Actions[i].Refused += a.Refused
	}
	for i, c := range v.conditions {
		f.Conditions[i].True += c.True
		f.Conditions[i].False += c.False
	}
}
