package sqltype

// A WholeWrite is an UPDATE or a DELETE without a WHERE.
type WholeWrite struct {
	Table   TableName
	Deletes bool
}

// WholeWrites returns the statements of a text that write all rows of a table. It returns none after a syntax error.
func WholeWrites(sql string) []WholeWrite {
	p := newOutlineParser(sql)
	p.isLenient = true // the table may be that of a plain database
	list, _ := p.steps()
	if p.failed {
		return nil
	}

	var writes []WholeWrite
	for _, s := range list {
		if s.target != nil && !s.insert && s.body.where == nil {
			table := TableName{Schema: s.target.schema.text, Name: s.target.name.text}
			writes = append(writes, WholeWrite{Table: table, Deletes: s.set == nil})
		}
	}
	return writes
}
