package query

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/objectstore"
)

// maxStatesPerSample is for how many states the statistics of a table serve while its size stays about the same.
const maxStatesPerSample = 1000

// sampledTable has the statistics that a reader keeps of a table. They exist only in its memory.
type sampledTable struct {
	statistics *sqlite.TableStatistics // nil for a virtual table
	rows       int64                   // by CountRows, when the sample was taken
	analyses   uint64                  // of the Cache, likewise
	checked    objectstore.Hash        // the last state for which the sample was good
	states     int                     // how many there were
}

// Analyze makes later queries sample their tables again.
func (c *Cache) Analyze() { c.analyses.Add(1) }

// statistics returns the statistics of those tables that the connection reads from a file. It must have its snapshot.
func (o *opening) statistics(tables []*sqltype.Table) (list []*sqlite.TableStatistics, err error) {
	for _, t := range tables {
		if t.Revision != "" || !slices.Contains(o.contracts, t.Schema) {
			continue
		}
		s, err := o.conn.sample(sqltype.TableName{Schema: t.Schema, Name: t.Name}, o.cache.analyses.Load())
		if err != nil {
			return nil, err
		}
		if s != nil {
			list = append(list, s)
		}
	}
	return list, nil
}

// sample returns the statistics of a table, or nil. The pointer stays the same until the table is sampled again.
func (r *reader) sample(name sqltype.TableName, analyses uint64) (*sqlite.TableStatistics, error) {
	last := r.samples[name]
	isRecent := last != nil && last.analyses == analyses && last.states < maxStatesPerSample
	if isRecent && last.checked == r.tables.Root() {
		return last.statistics, nil
	}

	rows, stored, err := r.CountRows(name.Schema, name.Name)
	if err != nil || !stored {
		return nil, err
	}
	if isRecent && rows <= 2*last.rows && last.rows <= 2*rows {
		last.checked = r.tables.Root()
		last.states++
		return last.statistics, nil
	}

	statistics, err := r.Statistics(name.Schema, name.Name)
	if err != nil {
		return nil, err
	}
	if r.samples == nil {
		r.samples = map[sqltype.TableName]*sampledTable{}
	}
	r.samples[name] = &sampledTable{statistics: statistics, rows: rows, analyses: analyses, checked: r.tables.Root()}
	return statistics, nil
}
