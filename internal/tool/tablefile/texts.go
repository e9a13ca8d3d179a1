package tablefile

import (
	"io"
	"strings"
)

// Texts returns the texts of all fields of a file with one sheet, without the spaces around them. It looks for no header.
func Texts(in io.ReadSeeker, name string, f Format) (map[string]bool, error) {
	sheets, err := Open(in, name, Options{Format: f})
	if err != nil {
		return nil, err
	}
	sheet, err := One(sheets, name)
	if err != nil {
		return nil, err
	}
	texts := map[string]bool{}
	next, err := sheet.start()
	for err == nil {
		var r record
		r, err = next()
		for _, field := range r.fields {
			texts[strings.Clone(strings.TrimSpace(field.Text))] = true
		}
	}
	if err != io.EOF {
		return nil, err
	}
	return texts, nil
}
