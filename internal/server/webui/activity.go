package webui

import (
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/webui/chart"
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

// activityPage shows the number of calls, their callers, and the reasons for refusals.
func activityPage(v *visit) (page, error) {
	a := Activity{Times: []Count{}, People: []Count{}, Refusals: []Count{}}
	limit := activityCalls
	if v.format == ".csv" { // a download cannot say that it counts only the last calls
		limit = csvLines + 1
	}
	rows, err := v.repo.Query(v, v.At(), "SELECT time, account, status <> 'ok', ifnull(code, ''), tx FROM txs() LIMIT ?1", limit)
	if err != nil {
		return page{}, err
	}
	defer rows.Close()
	count := func(list *[]Count, name string, c Count) {
		i := slices.IndexFunc(*list, func(c Count) bool { return c.Name == name })
		if i < 0 {
			i = len(*list)
			*list = append(*list, Count{Name: name, Last: c.Last})
		}
		(*list)[i].Calls++
		(*list)[i].Refused += c.Refused
	}
	var times []time.Time // the newest first
	var calls []Count
	for rows.Next() {
		var at int64
		var account, code string
		var c Count
		if err := rows.Scan(&at, &account, &c.Refused, &code, &c.Last); err != nil {
			return page{}, err
		}
		if c.Refused > 0 {
			count(&a.Refusals, code, c)
		}
		count(&a.People, account, c)
		times, calls = append(times, time.UnixMilli(at).Local()), append(calls, c)
	}
	if err := v.checkComplete(len(calls) > csvLines); err != nil {
		return page{}, err
	}
	if a.Calls = len(calls); a.Calls > 0 {
		first, last := times[a.Calls-1], times[0]
		unit := units[0]
		for _, u := range units[1:] {
			if last.Sub(first) > unit.most {
				unit = u
			}
		}
		a.Unit = unit.name
		for t := first; t.Before(last); t = t.Add(unit.step / 2) { // half a step, because a day can have 23 hours
			if name := t.Format(unit.format); len(a.Times) == 0 || a.Times[len(a.Times)-1].Name != name {
				a.Times = append(a.Times, Count{Name: name})
			}
		}
		for i, c := range calls {
			count(&a.Times, times[i].Format(unit.format), c)
		}
	}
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
	return page{name: "activity", Title: "Activity", Data: a, list: a.Times}, rows.Err()
}
