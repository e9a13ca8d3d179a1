package httpapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"text/template"
)

// pageFuncs are the functions of testdata/api.md.tmpl. They keep the Markdown page shorter than the reference that the server shows.
func pageFuncs(records []Record) template.FuncMap {
	return template.FuncMap{
		"lower":      strings.ToLower,
		"cell":       strings.NewReplacer("|", `\|`).Replace,
		"abbreviate": abbreviate,
		"layout":     func(r Record) (recordLayout, error) { return layoutOf(r, records) },
		"described": func(all []Field) []Field {
			return slices.DeleteFunc(slices.Clone(all), func(f Field) bool { return f.Text == "" })
		},
	}
}

// extends maps a record to another whose fields it has too. The page does not repeat those fields.
var extends = map[string]string{
	"Block": "Entry", "BlockEvent": "Event", "FullContract": "Contract", "Receipt": "Result", "Signed": "Prepared",
}

// recordLayout is a record as the page shows it.
type recordLayout struct {
	Base      string    // see extends
	Described []Field   // rows of a table
	Others    [][]Field // fields without a description, grouped by type
}

func layoutOf(r Record, records []Record) (recordLayout, error) {
	l := recordLayout{Base: extends[r.Name]}
	var inherited []Field
	if l.Base != "" {
		i := slices.IndexFunc(records, func(b Record) bool { return b.Name == l.Base })
		if i < 0 {
			return l, fmt.Errorf("%s extends %s, which is not a record", r.Name, l.Base)
		}
		inherited = records[i].Fields
	}
	for _, b := range inherited {
		if !slices.ContainsFunc(r.Fields, func(f Field) bool { return f.Name == b.Name && f.Type == b.Type }) {
			return l, fmt.Errorf("%s lacks the field %s of %s", r.Name, b.Name, l.Base)
		}
	}
	for _, f := range r.Fields {
		group := slices.IndexFunc(l.Others, func(g []Field) bool { return g[0].Type == f.Type })
		switch {
		case slices.Contains(inherited, f):
		case f.Text != "":
			l.Described = append(l.Described, f)
		case group >= 0:
			l.Others[group] = append(l.Others[group], f)
		default:
			l.Others = append(l.Others, []Field{f})
		}
	}
	return l, nil
}

var (
	// opaque matches a hash, an account or base64, and captures its start.
	opaque = regexp.MustCompile(`([A-Za-z0-9+/]{8})[A-Za-z0-9+/]{32,}=*`)
	// longText matches a long JSON string, and captures its start.
	longText = regexp.MustCompile(`^("(?:[^\\]|\\.){30}).{40,}"$`)
)

// abbreviate shortens an example response: the start of each hash, the last message of a stream, and indented JSON on few lines.
func abbreviate(answer string) (string, error) {
	answer = opaque.ReplaceAllString(answer, "$1…")
	if messages := strings.Split(answer, "\n\n"); len(messages) > 2 {
		return messages[0] + "\n\n…\n\n" + messages[len(messages)-1], nil
	}
	if !strings.Contains(answer, "\n  ") {
		return answer, nil
	}
	parts, err := abbreviateJSON([]byte(answer))
	if err != nil {
		return "", err
	}
	const width = 100
	var lines []string
	for part := range strings.SplitSeq(parts, "\n") {
		if last := len(lines) - 1; last < 0 {
			lines = append(lines, part)
		} else if len(lines[last])+len(part) > width {
			lines = append(lines, " "+part)
		} else {
			lines[last] += part
		}
	}
	return strings.Join(lines, "\n"), nil
}

// abbreviateJSON keeps the first object of each list and the start of each long string. A newline marks where a line may break.
func abbreviateJSON(value json.RawMessage) (string, error) {
	if value[0] != '{' && value[0] != '[' {
		return longText.ReplaceAllString(string(value), `$1…"`), nil
	}
	d := json.NewDecoder(bytes.NewReader(value))
	if _, err := d.Token(); err != nil {
		return "", err
	}
	var members []string
	for d.More() {
		name := ""
		if value[0] == '{' {
			key, err := d.Token()
			if err != nil {
				return "", err
			}
			name = fmt.Sprintf("%q:", key)
		} else if len(members) == 1 && members[0][0] == '{' {
			members = append(members, "…")
			break
		}
		var member json.RawMessage
		if err := d.Decode(&member); err != nil {
			return "", err
		}
		text, err := abbreviateJSON(member)
		if err != nil {
			return "", err
		}
		members = append(members, name+text)
	}
	return string(value[:1]) + strings.Join(members, ",\n") + string(value[len(value)-1:]), nil
}
