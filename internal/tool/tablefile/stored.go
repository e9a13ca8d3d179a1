package tablefile

import "slices"

// Stored tells what the table that gets the rows has already. That settles what the looks of a file leave open, as when an export
// with a company called Total comes back. header is Table.Columns.
type Stored interface {
	// HasRow reports whether a line stands for a stored row.
	HasRow(header []string, fields []Field) (bool, error)
	// HasNumber reports whether a column has a value that an export writes as this text.
	HasNumber(header []string, column int, text string) (bool, error)
	// HasPercentages reports whether a column has a text that ends in a percent sign.
	HasPercentages(header []string, column int) (bool, error)
}

// isStoredRow reports whether a line stands for a stored row, and so is a row whatever it looks like. The flag --totals skip overrides that.
func (t *Table) isStoredRow(r record) (bool, error) {
	if t.options.Stored == nil || t.options.Totals == "skip" || t.Headless {
		return false, nil
	}
	return t.options.Stored.HasRow(t.Columns, r.fields)
}

// whyNoStoredRow is whyNoRow with the exception of stored rows.
func (t *Table) whyNoStoredRow(r record, last bool) (why string, err error) {
	why, doubt := t.whyNoRow(r, last)
	if why == "" && doubt == nil {
		return "", nil
	}
	isStored, err := t.isStoredRow(r)
	if err != nil || isStored {
		return "", err
	}
	return why, doubt
}

// mayBeNewFootnote is mayBeFootnote with the exception of stored rows.
func (t *Table) mayBeNewFootnote(r record, last bool) (bool, error) {
	if !t.mayBeFootnote(r, last) {
		return false, nil
	}
	isStored, err := t.isStoredRow(r)
	return !isStored, err
}

// hasStoredPoints reports whether the first number of a column that could have either decimal mark is stored as it is written, in
// a file with commas between its fields.
func (t *Table) hasStoredPoints(column int) (bool, error) {
	if t.options.Stored == nil || t.Headless || t.separator != ',' {
		return false, nil
	}
	return t.options.Stored.HasNumber(t.Columns, column, t.surveys[column].numbers.ambiguous.text)
}

// joinsStoredPercentages reports whether the cells of a column show percentages, and its stored texts do so too, as those from a CSV do.
func (t *Table) joinsStoredPercentages(column int) (bool, error) {
	if t.options.Stored == nil || t.Headless || t.surveys[column].units.unit != percent {
		return false, nil
	}
	return t.options.Stored.HasPercentages(t.Columns, column)
}

// namesKnownColumns reports whether the caller expects every field of a line, even if they are numbers or dates.
func (t *Table) namesKnownColumns(line sampled) bool {
	isUnknown := func(f Field) bool { return f.Blank() || !t.options.Expects(f.Text) }
	return t.options.Expects != nil && len(line.fields) > 1 && !slices.ContainsFunc(line.fields, isUnknown)
}
