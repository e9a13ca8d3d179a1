package tablefile

import "slices"

// Stored tells what the table that gets the rows has already. That settles what the looks of a file leave open, as when an export
// with a company called Total comes back. header is Table.Columns.
type Stored interface {
	// HasRow reports whether a line stands for a stored row.
	HasRow(header []string, fields []Field) (bool, error)
	// HasNumber reports whether a column has a value that an export writes as this text.
	HasNumber(header []string, column int, text string) (bool, error)
}

// whyNoStoredRow is whyNoRow, but a line that stands for a stored row is a row, unless the user has said to skip totals.
func (t *Table) whyNoStoredRow(r record, last bool) (why string, err error) {
	why, doubt := t.whyNoRow(r, last)
	if why == "" && doubt == nil || t.options.Stored == nil || t.options.Totals == "skip" || t.Headless {
		return why, doubt
	}
	isStored, err := t.options.Stored.HasRow(t.Columns, r.fields)
	if err != nil || isStored {
		return "", err
	}
	return why, doubt
}

// hasStoredPoints reports whether the first number of a column that could have either decimal mark is stored as it is written, in
// a file with commas between its fields.
func (t *Table) hasStoredPoints(column int) (bool, error) {
	if t.options.Stored == nil || t.Headless || t.separator != ',' {
		return false, nil
	}
	return t.options.Stored.HasNumber(t.Columns, column, t.surveys[column].numbers.ambiguous.text)
}

// namesKnownColumns reports whether the caller expects every field of a line, even if they are numbers or dates.
func (t *Table) namesKnownColumns(line sampled) bool {
	isUnknown := func(f Field) bool { return f.Blank() || !t.options.Expects(f.Text) }
	return t.options.Expects != nil && len(line.fields) > 1 && !slices.ContainsFunc(line.fields, isUnknown)
}
