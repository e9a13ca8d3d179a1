package tablefile

import (
	"strconv"
	"strings"
)

// example is the first field of a column that shows something. Its line is 0 if there is none.
type example struct {
	line int64
	text string
}

func (e example) found() bool { return e.line != 0 }

func (e *example) noteIf(is bool, at example) {
	if is && e.line == 0 {
		*e = example{at.line, strings.Clone(at.text)}
	}
}

// survey collects what the fields of a column show about its notation.
type survey struct {
	values  int64 // fields that are not blank or missing
	kinds   [Uncomputed + 1]int64
	missing example // a word such as NULL
	spaced  example // has blanks at an end
	prose   bool    // some value is neither true nor false, and lacks the length of a UUID
	longest int     // bytes of a value
	numbers numberSurvey
	dates   dateSurvey
	cellSurvey
}

// cellSurvey collects what only the cells of a workbook show. Each example is the first of its kind.
type cellSurvey struct {
	literal, failed, noDate, uncomputed example
	units                               unitSurvey
}

func (s *cellSurvey) add(at example, f Field) {
	s.literal.noteIf(f.Kind == Literal, at)
	s.failed.noteIf(f.Kind == Error, at)
	s.noDate.noteIf(f.Kind == NoDate, at)
	s.uncomputed.noteIf(f.Kind == Uncomputed, at)
	s.units.add(at, f)
}

// isMissing tells whether a text stands for no value among numbers or dates.
func isMissing(text string) bool {
	return text == "NULL" || text == "null" || text == "NA" || text == "N/A" || text == "n/a"
}

func (s *survey) add(line int64, f Field) {
	at := example{line, strings.TrimSpace(f.Text)}
	s.spaced.noteIf(at.text != f.Text && at.text != "", example{line, f.Text})
	if at.text == "" || isMissing(at.text) {
		s.missing.noteIf(at.text != "", at)
		return
	}
	s.values++
	s.kinds[f.Kind]++
	s.longest = max(s.longest, len(at.text))
	if f.Kind != Untyped {
		s.cellSurvey.add(at, f)
	}
	s.prose = s.prose || len(at.text) != 36 && !strings.EqualFold(at.text, "true") && !strings.EqualFold(at.text, "false")
	// After many values of another kind, the column is not worth the time.
	if s.values-s.numbers.count < sampledLines || s.numbers.count > 0 {
		s.numbers.add(at, f.Kind == Number)
	}
	if s.values-s.dates.count < sampledLines || s.dates.count > 0 {
		s.dates.add(at)
	}
}

// hasValues tells whether the column has only numbers or only dates so far.
func (s *survey) hasValues() bool {
	return s.values > 0 && (s.numbers.count == s.values || s.dates.count == s.values)
}

type numberSurvey struct {
	count     int64
	other     example    // is no number
	only      [2]example // is a number with this decimal mark only
	ambiguous example    // is another number with each mark
	changed   [2]example // is not written as the kind Number has it
	padded    example
	currency  [2]example // the first, and another one
	loneMark  example    // may be the mark of a footnote
	commas    commaSurvey

	whole, round  bool // some number has no mark; some ambiguous one ends in 0
	code, sure    bool // some number could be a phone number or a code; some number is surely an amount
	decimals      int  // of the last number
	uneven        bool // the numbers differ in their decimals
	exponents     bool // some number is written as 4.00638E+12
	typedFraction bool // some field of the kind Number has decimals

	nonzero         bool       // some number is not 0
	sum, sumAtTotal [2]float64 // of all rows, and of those before the last total line
}

// HasExponents tells whether a number of a column has a positive exponent, as a spreadsheet writes it.
func (t *Table) HasExponents(column int) bool { return t.surveys[column].numbers.exponents }

// readings returns a text as a number with each decimal mark, or "". typed is for a field of the kind Number.
func readings(text string, typed bool) (a amount, as [2]string) {
	a, ok := splitAmount(text)
	if typed || ok && allDigits(text) {
		return a, [2]string{text, text}
	}
	for i := 0; ok && i < len(as); i++ {
		if number, ok := a.read(marks[i]); ok {
			as[i] = number
		}
	}
	return a, as
}

func (s *numberSurvey) add(at example, typed bool) {
	a, as := readings(at.text, typed)
	if as == [2]string{} {
		s.other.noteIf(true, at)
		return
	}
	s.exponents = s.exponents || strings.HasPrefix(a.exponent, "E+")
	value, decimals := 0.0, 0
	for i, number := range as {
		if number == "" {
			continue
		}
		if i == 0 || number != as[0] {
			value, _ = strconv.ParseFloat(number, 64) // an infinite sum matches no total
		}
		if point := strings.IndexByte(number, '.'); point >= 0 {
			decimals = len(number) - point - 1
		}
		s.sum[i], s.nonzero = s.sum[i]+value, s.nonzero || value != 0
		s.only[i].noteIf(as[1-i] == "", at)
		s.changed[i].noteIf(number != at.text, at)
	}
	s.uneven, s.decimals = s.uneven || s.count > 0 && decimals != s.decimals, decimals
	if s.count++; typed {
		s.sure, s.typedFraction = true, s.typedFraction || decimals > 0
		return
	}
	if as[0] == "" {
		s.commas.add(at.text)
	}
	s.loneMark.noteIf(at.text[0] == '(' && loneMark().MatchString(at.text), at)
	ambiguous := as[0] != as[1] && as[0] != "" && as[1] != ""
	s.ambiguous.noteIf(ambiguous, at)
	s.whole, s.round = s.whole || as[0] == as[1], s.round || ambiguous && strings.HasSuffix(a.digits, "0")
	s.padded.noteIf(a.padded(), at)
	s.currency[0].noteIf(a.currency != "", example{at.line, a.currency})
	s.currency[1].noteIf(a.currency != "" && a.currency != s.currency[0].text, example{at.line, a.currency})
	s.sure = s.sure || decimals > 0 || a.currency != "" || a.sign == '-'
	s.code = s.code || as[0] != at.text && a.likeCode()
}

// likeCode tells whether a whole number is written as phone numbers, addresses of hosts or hashes are.
func (a amount) likeCode() bool {
	return a.sign == '+' || strings.Count(a.digits, " ") > 1 || strings.Count(a.digits, ".") > 2 || a.exponent != "" && allDigits(a.digits+a.exponent[1:])
}

type dateSurvey struct {
	count      int64
	other      example    // is no date
	not        [3]example // is a date, but not in this order
	ambiguous  example    // is different dates in two orders
	changed    example    // is not written as in ISO 8601
	shortYear  example
	separator  string // the point only if no date has another one
	days, time bool   // some date has no time; some has one
}

func (s *dateSurvey) add(at example) {
	d, ok := splitDate(at.text, false)
	var as [3]string
	first, differ := d.iso, false
	for i := 0; ok && d.iso == "" && i < len(as); i++ {
		if as[i], _ = d.read(dateOrders[i]); first == "" {
			first = as[i]
		}
		differ = differ || as[i] != "" && as[i] != first
	}
	if first == "" {
		s.other.noteIf(true, at)
		return
	}
	s.count++
	if s.days, s.time = s.days || len(first) == 10, s.time || len(first) > 10; d.iso != "" {
		return
	}
	for i := range as {
		s.not[i].noteIf(as[i] == "", at)
	}
	s.ambiguous.noteIf(differ, at)
	s.changed.noteIf(true, at)
	s.shortYear.noteIf(d.shortYear(), at)
	if s.separator == "" || d.separator != "." {
		s.separator = d.separator
	}
}
