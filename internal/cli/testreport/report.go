// Package testreport prints the results and the coverage of contract tests.
package testreport

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
)

// Results is the result of aergo test.
type Results struct {
	Passed  int          `json:"passed"`
	Failed  int          `json:"failed"`
	Actions coverageJSON `json:"actions"`
	// A covered REQUIRE or IF was true at least once, and false at least once.
	Requires coverageJSON   `json:"requires"`
	Ifs      coverageJSON   `json:"ifs"`
	Files    []testFileJSON `json:"files"`
}

type coverageJSON struct {
	Covered int `json:"covered"`
	Total   int `json:"total"`
}

type testFileJSON struct {
	File       string                   `json:"file"`
	Contract   string                   `json:"contract"`
	Error      *jsonview.Error          `json:"error"` // null: it could be run
	Tests      []testJSON               `json:"tests"`
	Actions    []testActionJSON         `json:"actions"`
	Conditions []contracttest.Condition `json:"conditions"`
}

type testJSON struct {
	Name  string `json:"name"`
	Line  int    `json:"line"`
	OK    bool   `json:"ok"`
	Error string `json:"error,omitempty"`
}

type testActionJSON struct {
	Action  string `json:"action"`
	Line    int    `json:"line"`
	Called  int    `json:"called"`
	Refused int    `json:"refused"`
}

// testsOf sums up the test results of the files.
func testsOf(reports []contracttest.File) Results {
	j := Results{Files: []testFileJSON{}}
	for _, f := range reports {
		j.Passed, j.Failed = j.Passed+f.Passed(), j.Failed+f.Failed()
		j.Actions.Covered, j.Actions.Total = j.Actions.Covered+f.Covered(), j.Actions.Total+len(f.Actions)
		j.Requires.add(f.Requires())
		j.Ifs.add(f.Ifs())
		j.Files = append(j.Files, testFileOf(f))
	}
	return j
}

// Print prints the results for people, and returns them for programs.
func Print(p *render.Printer, reports []contracttest.File, verbose, cover bool) Results {
	j := testsOf(reports)
	for _, f := range reports {
		for _, t := range f.Tests {
			switch {
			case t.Err != nil:
				p.Say("%s %s  %s\n  %s", p.Paint("31", "FAIL"), f.Name, human.Clean(t.Name), strings.ReplaceAll(human.CleanLines(t.Err.Error()), "\n", "\n  "))
			case verbose:
				p.Say("%s   %s  %s", p.Paint("32", "ok"), f.Name, human.Clean(t.Name))
			}
		}
		if f.Err != nil {
			p.Say("%s %s  could not be run", p.Paint("31", "FAIL"), f.Name)
		}
		for _, x := range f.Actions {
			if verbose && x.Called == 0 {
				p.Say("--   %s  no test calls %s.%s", f.Name, x.Contract, x.Name)
			}
		}
	}
	if cover {
		for _, f := range reports {
			reportCover(p, f)
		}
	}
	summary := fmt.Sprintf("%d passed, %d failed, actions covered %s", j.Passed, j.Failed, j.Actions)
	if j.Requires.Total > 0 {
		summary += fmt.Sprintf(", REQUIREs %s", j.Requires)
	}
	if j.Ifs.Total > 0 {
		summary += fmt.Sprintf(", IFs %s", j.Ifs)
	}
	p.Say("%s", summary)
	return j
}

func (c *coverageJSON) add(covered, total int) { c.Covered, c.Total = c.Covered+covered, c.Total+total }

func (c coverageJSON) String() string { return fmt.Sprintf("%d/%d", c.Covered, c.Total) }

// reportCover prints which lines of the contract the tests reach.
func reportCover(p *render.Printer, f contracttest.File) {
	if f.Err != nil {
		return
	}
	type reached struct {
		covered       bool
		line, yes, no int
		what          string
	}
	list := slicesx.Map(f.Actions, func(x contracttest.Action) reached {
		return reached{x.Called > 0, x.Line, x.Called - x.Refused, x.Refused, x.Name}
	})
	for _, c := range f.Conditions {
		list = append(list, reached{c.Covered(), c.Line, c.True, c.False, "  " + c.Kind + " " + human.Shorten(c.Text, 70)})
	}
	slices.SortStableFunc(list, func(x, y reached) int { return x.line - y.line })
	rows := [][]string{{"", "line", "yes", "no", ""}}
	for _, x := range list {
		mark := ""
		if !x.covered {
			mark = "--"
		}
		rows = append(rows, []string{mark, strconv.Itoa(x.line), strconv.Itoa(x.yes), strconv.Itoa(x.no), x.what})
	}
	p.Say("%s.sql", f.Contract)
	width := make([]int, len(rows[0]))
	for _, r := range rows {
		for i, cell := range r {
			width[i] = max(width[i], len(cell))
		}
	}
	for _, r := range rows {
		p.Say("%s", strings.TrimRight(fmt.Sprintf("%-*s %*s %*s %*s  %s", width[0], r[0], width[1], r[1], width[2], r[2], width[3], r[3], human.Clean(r[4])), " "))
	}
}

func testFileOf(f contracttest.File) testFileJSON {
	j := testFileJSON{File: f.Name, Contract: f.Contract, Tests: []testJSON{}, Actions: []testActionJSON{}, Conditions: append([]contracttest.Condition{}, f.Conditions...)}
	if f.Err != nil {
		j.Error = &jsonview.Error{What: f.Err.Error(), Exit: fault.ExitStatus(f.Err)}
		if e := fault.Shown(f.Err); e != nil {
			j.Error.Code, j.Error.Next = e.ID, e.Next
		}
	}
	for _, t := range f.Tests {
		x := testJSON{Name: t.Name, Line: t.Line, OK: t.Err == nil}
		if t.Err != nil {
			x.Error = t.Err.Error()
		}
		j.Tests = append(j.Tests, x)
	}
	for _, x := range f.Actions {
		j.Actions = append(j.Actions, testActionJSON{x.Contract + "." + x.Name, x.Line, x.Called, x.Refused})
	}
	return j
}
