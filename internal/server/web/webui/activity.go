package webui

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/chart"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Activity counts the last calls on a branch.
type Activity struct {
	Calls    int     `json:"calls"`
	Unit     string  `json:"unit"`  // minute, hour or day
	Times    []Count `json:"times"` // oldest first, including periods without calls
	Most     int     `json:"most"`  // the highest count in Times
	People   []Count `json:"people"`
	Refusals []Count `json:"refusals"`
}

// Count counts the calls of a period, of an account, or with an error.
type Count struct {
	Name    string `json:"name"`
	Calls   int    `json:"calls"`
	Refused int    `json:"refused"`
	Last    string `json:"last"`          // id of the newest one
	Why     string `json:"why,omitempty"` // the reason for the refusal
}

// Chart draws the calls of each period, or of the newest periods if there are too many.
func (a Activity) Chart() (*chart.Chart, error) {
	t := chart.Table{Columns: []string{a.Unit, "calls", "refused"}}
	for _, period := range a.Times[max(len(a.Times)-chart.MaxRows, 0):] {
		t.Rows = append(t.Rows, []any{period.Name, int64(period.Calls), int64(period.Refused)})
	}
	return chart.Draw(chart.Columns, t, 0, []int{1, 2})
}

// units are the periods by which calls are counted, each with the longest time span for which it is used.
var units = []struct {
	name, format string
	step, most   time.Duration
}{
	{"minute", minute, time.Minute, 2 * time.Hour},
	{"hour", "2006-01-02 15:00", time.Hour, 4 * 24 * time.Hour},
	{"day", time.DateOnly, 24 * time.Hour, 1 << 62},
}

// countedCall is what the page of activity needs of a call. Nothing of it can be erased.
type countedCall struct {
	time              time.Time
	id, account, code string
	refused           int // 1 or 0
}

// activityPage shows the number of calls, their callers, and the reasons for refusals.
func activityPage(v *visit) (page, error) {
	calls, err := v.lastCalls()
	if err != nil {
		return page{}, err
	}
	refused := slices.DeleteFunc(slices.Clone(calls), func(c countedCall) bool { return c.refused == 0 })
	a := Activity{
		Calls:    len(calls),
		People:   countCalls([]Count{}, calls, func(c countedCall) string { return c.account }),
		Refusals: countCalls([]Count{}, refused, func(c countedCall) string { return c.code }),
	}
	a.Unit, a.Times = countPeriods(calls)
	for _, t := range a.Times {
		a.Most = max(a.Most, t.Calls)
	}
	for i := range a.Refusals {
		t, err := v.Transaction(a.Refusals[i].Last)
		if err != nil {
			return page{}, err
		}
		a.Refusals[i].Why = jsonview.TransactionOf(t, nil).Reason
	}
	for _, list := range [][]Count{a.People, a.Refusals} {
		slices.SortStableFunc(list, func(a, b Count) int { return b.Calls - a.Calls })
	}
	return page{name: "activity", Title: "Activity", Data: a, list: a.Times}, nil
}

// lastCalls returns the calls to count, the newest first. The caller must not modify them.
func (v *visit) lastCalls() ([]countedCall, error) {
	block, err := v.Resolve(v.At())
	if err != nil {
		return nil, err
	}
	if v.format == ".csv" { // a download cannot say that it counts only the last calls
		calls, err := v.readCalls(block, csvLines+1)
		return calls, cmp.Or(err, v.checkComplete(len(calls) > csvLines))
	}
	return v.caches.calls.Do(fmt.Sprint(v.ID(), block, v.reader), func() ([]countedCall, error) { return v.readCalls(block, activityCalls) })
}

func (v *visit) readCalls(block objectstore.Hash, limit int) (calls []countedCall, err error) {
	rows, err := v.repo.Query(v, block.String(), "SELECT time, account, status <> 'ok', ifnull(code, ''), tx FROM txs() LIMIT ?1", limit)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var c countedCall
		var ms int64
		if err := rows.Scan(&ms, &c.account, &c.refused, &c.code, &c.id); err != nil {
			return nil, err
		}
		c.time = time.UnixMilli(ms)
		calls = append(calls, c)
	}
	return calls, rows.Err()
}

// countCalls adds each call to the count that has its name, and appends the counts that are missing.
func countCalls(counts []Count, calls []countedCall, nameOf func(countedCall) string) []Count {
	positions := map[string]int{}
	for i, c := range slices.Backward(counts) {
		positions[c.Name] = i
	}
	for _, c := range calls {
		name := nameOf(c)
		i, ok := positions[name]
		if !ok {
			i = len(counts)
			positions[name] = i
			counts = append(counts, Count{Name: name, Last: c.id})
		}
		counts[i].Calls++
		counts[i].Refused += c.refused
	}
	return counts
}

// countPeriods chooses a unit of time, and counts the calls of each period from the oldest call to the newest.
func countPeriods(calls []countedCall) (unitName string, periods []Count) {
	if len(calls) == 0 {
		return "", []Count{}
	}
	first, last := calls[len(calls)-1].time, calls[0].time
	unit := units[0]
	for _, u := range units[1:] {
		if last.Sub(first) > unit.most {
			unit = u
		}
	}
	for t := first; t.Before(last); t = t.Add(unit.step / 2) { // half a step, because a day can have 23 hours
		if name := t.Format(unit.format); len(periods) == 0 || periods[len(periods)-1].Name != name {
			periods = append(periods, Count{Name: name})
		}
	}
	return unit.name, countCalls(periods, calls, func(c countedCall) string { return c.time.Format(unit.format) })
}
