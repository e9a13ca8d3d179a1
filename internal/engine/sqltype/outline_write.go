package sqltype

import "slices"

// describeWrite sets the fields of an outline that need its SQL to be one INSERT, UPDATE or DELETE. read has the tables that this reads.
func (o *Outline) describeWrite(s *statement, read []*source) {
	if s.target == nil || len(o.Tables) == 0 || o.Tables[0].Name != s.target.name.text {
		return
	}
	o.IsOneWrite = len(s.with) == 0 && !slices.ContainsFunc(read, func(r *source) bool { return !o.hasTable(r) })
	hasNoOtherTable := len(o.Tables) == 1 && len(read) == 0

	if s.insert {
		o.InsertsValues = hasNoOtherTable && !s.resolvesConflicts
		return
	}
	if s.body.from != nil {
		return
	}
	o.WritesAllRows = s.body.where == nil && !s.resolvesConflicts
	if s.set != nil && hasNoOtherTable {
		for _, e := range equalities(s.body.where) {
			o.Fixed = append(o.Fixed, e.args[0].text)
		}
	}
}

// hasTable reports whether Tables accounts for all that a source reads. It may not for a table function, or for a name that a WITH defines elsewhere.
func (o *Outline) hasTable(s *source) bool {
	return !s.called && slices.Contains(o.Tables, TableName{s.schema.text, s.name.text})
}
