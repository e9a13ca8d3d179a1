package tablefile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
)

var (
	jsonStart   = lazyregexp.New(`^\s*(\{\s*("|\})|\[\s*[\[{"\]])`)
	objectArray = lazyregexp.New(`^\[\s*\{`)
)

func hasEnding(name string, endings ...string) bool {
	return slices.Contains(endings, strings.ToLower(filepath.Ext(name)))
}

func isJSON(head []byte, name string) bool {
	return jsonStart().Match(head) || hasEnding(name, ".json", ".jsonl", ".ndjson")
}

// openJSON reads an array of objects, or one object after another. In a single object, each array of objects is a sheet.
func openJSON(text *csvfile.Text, name string, o Options) ([]*Sheet, error) {
	if o.Separator != 0 || o.HeaderRow != 0 || o.Totals != "" {
		return nil, fault.New(fault.InvalidArgument, "", "%s is JSON, which has no separator, header or total lines", name)
	}
	array := bytes.HasPrefix(bytes.TrimSpace(text.Head), []byte("["))
	if !array && !hasEnding(name, ".jsonl", ".ndjson") {
		if sheets, err := wrappedArrays(text, name, o); err != nil || len(sheets) > 0 {
			return sheets, err
		}
	}
	s, err := jsonSheet(text.Start, name, array)
	return []*Sheet{s}, err
}

// wrappedArrays returns the arrays in a file such as {"count": 2, "orders": [{…}, {…}]}, and nothing for another file.
func wrappedArrays(text *csvfile.Text, name string, o Options) (sheets []*Sheet, err error) {
	in, err := text.Start()
	if err != nil {
		return nil, err
	}
	objects := newJSONObjects(in, name, false)
	members, err := objects.next()
	if _, end := objects.next(); err != nil || end != io.EOF {
		return nil, nil // jsonSheet reports an error
	}
	members = slices.Concat(slicesx.Map(members, func(m member) []member { // as in {"transactions": {"booked": [{…}]}}
		if inner, err := membersOf(m.value); err == nil && slices.ContainsFunc(inner, member.isTable) {
			return inner
		}
		return []member{m}
	})...)
	var arrays, others []string
	for _, m := range members {
		if m.isTable() {
			arrays = append(arrays, m.key)
		} else {
			others = append(others, m.key)
		}
	}
	if len(arrays) == 0 {
		return nil, nil
	}
	chosen, err := chooseSheet(arrays, name, o)
	if err != nil {
		return nil, err
	}
	for _, m := range members {
		if !m.isTable() || chosen != "" && m.key != chosen {
			continue
		}
		s, err := jsonSheet(func() (io.Reader, error) { return bytes.NewReader(m.value), nil }, fmt.Sprintf("%q in %s", m.key, name), true)
		if err != nil {
			return nil, err
		}
		s.Name, s.Alone = m.key, len(arrays) == 1
		if sheets = append(sheets, s); len(sheets) == 1 && len(others) > 0 {
			s.Notes = []string{"left out, because they are no arrays of objects: " + strings.Join(others, ", ")}
		}
	}
	return sheets, nil
}

// jsonSheet reads the objects once, because any of them may add a column.
func jsonSheet(start func() (io.Reader, error), from string, array bool) (*Sheet, error) {
	s, columns := &Sheet{Alone: true, From: from, Unit: "record"}, map[string]int{}
	s.start = func() (nextRecord, error) {
		in, err := start()
		objects := newJSONObjects(in, from, array)
		return func() (record, error) {
			members, err := objects.next()
			fields := make([]Field, len(s.keys))
			for i := 0; i < len(members) && err == nil; i++ {
				m := members[i]
				if _, known := columns[m.key]; !known {
					columns[m.key], s.keys, fields = len(s.keys), append(s.keys, m.key), append(fields, Field{})
				}
				if fields[columns[m.key]], err = jsonField(m.value); err != nil {
					err = objects.fail(err)
				} else if len(s.keys) > maxColumns {
					err = objects.fail(fmt.Errorf("the objects have over %d different keys", maxColumns))
				}
			}
			return record{line: objects.count, fields: fields}, err
		}, err
	}
	next, err := s.start()
	for err == nil {
		_, err = next()
	}
	if err != io.EOF {
		return nil, err
	}
	return s, nil
}

// isTable tells whether the value is an array of objects, or an empty one under a name that APIs give their rows.
func (m member) isTable() bool {
	return objectArray().Match(m.value) || string(m.value) == "[]" && slices.Contains([]string{"data", "items", "results", "records", "rows"}, m.key)
}

func jsonField(value []byte) (f Field, err error) {
	switch value[0] {
	case 'n':
		return f, nil
	case 't', 'f':
		return Field{Kind: Untyped, Text: string(value)}, nil
	case '"':
		text, err := unquote(value)
		return Field{Kind: String, Text: text}, err
	case '{', '[':
		var compact bytes.Buffer
		err = json.Compact(&compact, value)
		return Field{Kind: Nested, Text: compact.String()}, err
	}
	d, err := decimal.Parse(string(value))
	return Field{Kind: Number, Text: d.String()}, err
}
