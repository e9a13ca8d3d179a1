package browse

import "context"

// Count returns the exact number of selected rows.
func (r Reader) Count(s Selection) (int64, error) {
	if !s.Narrowed() {
		return r.Total(s)
	}
	return r.CountByQuery(s)
}

// CountByQuery is Count without the shortcut for a whole table.
func (r Reader) CountByQuery(s Selection) (int64, error) {
	sql, args, err := s.countSQL()
	if err != nil {
		return 0, err
	}
	return r.Cache.counts.Do(r.idOf(sql, args), func() (int64, error) {
		rows, err := r.Query(r.Context, sql, args...)
		if err != nil {
			return 0, err
		}
		return rows[0][0].(int64), nil
	})
}

// QuickCount is like Count, but in a table of more than [ScanRows] rows it gives up if counting takes long. Then ok is false.
func (r Reader) QuickCount(s Selection) (n int64, ok bool, err error) {
	total, err := r.Total(s)
	if err != nil {
		return 0, false, err
	}
	if total <= ScanRows || !s.Narrowed() {
		n, err = r.Count(s)
		return n, err == nil, err
	}
	sql, args, err := s.countSQL()
	if err != nil {
		return 0, false, err
	}
	id := r.idOf(sql, args)
	if _, slow := r.Cache.slowCounts.Get(id); slow {
		n, ok = r.Cache.counts.Get(id) // Count may have run since
		return n, ok, nil
	}
	ctx, cancel := context.WithTimeout(r.Context, quickCountTimeout)
	defer cancel()
	hurried := r
	hurried.Context = ctx
	n, err = hurried.Count(s)
	if err != nil && ctx.Err() != nil && r.Context.Err() == nil {
		r.Cache.slowCounts.Put(id, struct{}{})
		return 0, false, nil
	}
	return n, err == nil, err
}

func (s Selection) countSQL() (sql string, args []any, err error) {
	where, args, err := s.where()
	return "SELECT count(*)" + s.from() + where, args, err
}
