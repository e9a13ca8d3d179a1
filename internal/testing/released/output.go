package released

import (
	"encoding/json"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// Output says how much of what a command prints is promised.
type Output string

const (
	Prose Output = "prose" // nothing: it is text for people
	Mixed Output = "mixed" // all but the sentences
	Rows  Output = "rows"  // all but the lines that report success or failure
)

const anyVerb = `\baergo (?:(?:-C|--key|--repo) \S+ |-\S+ )*`

var (
	runsAergo   = regexp.MustCompile(`\baergo `)
	printsRows  = regexp.MustCompile(anyVerb + `(query|cat|export)\b|--format[ =]`)
	printsData  = regexp.MustCompile(anyVerb + `(sql|call|config)\b|--json|\b(curl|psql|sqlite3)\b|\$\?`)
	printsHelp  = regexp.MustCompile(anyVerb + `(help|explain)\b|--help`)
	mixesOutput = regexp.MustCompile(`(?s)\baergo .*\baergo |2>&1`)
	nestedAergo = regexp.MustCompile(`(\baergo [^$\n]*)\$\(aergo .*\)`)

	report   = regexp.MustCompile(`[✓✗→]|^\^? *(Next:|Note:|ERROR:|HINT:|DETAIL:|\\?[-+~!] )`)
	sentence = regexp.MustCompile(`\pL[,:;]? \S+ \S|\pL{2} [a-z]{2}|\d [a-z]{3}|</?[a-z]+[ >]`)
	jsonPair = regexp.MustCompile(`"(:|,) `)
	ruleLine = regexp.MustCompile(`^[─ ]*─$`)
)

// OutputOf classifies the standard output of a command line or a shell script.
func OutputOf(command string) Output {
	command = nestedAergo.ReplaceAllString(command, "$1") // its output is only an argument
	switch {
	case printsHelp.MatchString(command):
		return Prose
	case printsRows.MatchString(command) && !mixesOutput.MatchString(command):
		return Rows
	case printsRows.MatchString(command), printsData.MatchString(command), !runsAergo.MatchString(command):
		return Mixed
	}
	return Prose
}

// promises reports whether a line, or a pattern for one, is data in such an output.
func (o Output) promises(line string) bool {
	if o == Prose || report.MatchString(line) {
		return false
	}
	return o == Rows || !sentence.MatchString(jsonPair.ReplaceAllString(line, `"$1`))
}

// Same reports whether got has the data of want. JSON objects may have more fields, and tables another layout.
// The function mask removes from a text what differs in each run.
func (o Output) Same(got, want string, mask func(string) string) bool {
	if o == Prose || mask(got) == mask(want) {
		return true
	}
	if wanted := jsonValues(want); wanted != nil {
		return o.covers(jsonValues(got), wanted, mask)
	}
	return slices.EqualFunc(o.dataLines(got), o.dataLines(want), func(got, want string) bool {
		if wanted := jsonValues(want); wanted != nil {
			return o.covers(jsonValues(got), wanted, mask)
		}
		return mask(got) == mask(want)
	})
}

// dataLines returns the promised lines of a text. The rows of a table are promised in any output. They are the lines
// below its rule that are not wider than it.
func (o Output) dataLines(text string) (data []string) {
	text, _, _ = strings.Cut(text, "✗ AG") // the advice follows the error
	hasTable := strings.Contains(text, "─\n")
	tableWidth := 0
	for _, line := range strings.Split(text, "\n") {
		line = strings.TrimPrefix(line, "data: ") // of a server-sent event
		width := utf8.RuneCountInString(line)
		inTable := width <= tableWidth && Rows.promises(line)
		switch {
		case line == "":
			tableWidth = 0
		case ruleLine.MatchString(line):
			tableWidth = width
		case jsonValues(line) != nil, !hasTable && o.promises(line):
			data = append(data, line)
		case inTable, Mixed.promises(line):
			data = append(data, strings.Join(strings.Fields(line), " "))
		}
	}
	return data
}

// jsonValues returns the documents of a text that consists of JSON objects or arrays, and nil for any other.
func jsonValues(text string) (values []any) {
	if !strings.HasPrefix(text, "{") && !strings.HasPrefix(text, "[") {
		return nil
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	for {
		var value any
		err := decoder.Decode(&value)
		if err == io.EOF {
			return values
		}
		if err != nil {
			return nil
		}
		values = append(values, value)
	}
}

// exactFields are the JSON fields in which several words are a stored or enumerated value, and not a message.
var exactFields = []string{"rows", "row", "key", "old", "new", "args", "fields", "kind", "status"}

// covers reports whether the JSON value got has all that want has.
func (o Output) covers(got, want any, mask func(string) string) bool {
	switch want := want.(type) {
	case map[string]any:
		object, isObject := got.(map[string]any)
		for name, wanted := range want {
			kind := o
			if slices.Contains(exactFields, name) {
				kind = Rows
			}
			if value, exists := object[name]; !exists || !kind.covers(value, wanted, mask) {
				return false
			}
		}
		return isObject
	case []any:
		list, isList := got.([]any)
		return isList && slices.EqualFunc(list, want, func(got, want any) bool { return o.covers(got, want, mask) })
	case string:
		text, isText := got.(string)
		isMessage := o != Rows && !o.promises(want)
		return isText && (isMessage || mask(text) == mask(want))
	case json.Number:
		number, isNumber := got.(json.Number)
		return isNumber && mask(number.String()) == mask(want.String())
	}
	return got == want
}
