package tablefile

import "strings"

// "2,4" is a number with a decimal comma, or a list of two numbers. The rest of the file shows which.

// commaSurvey collects what the numbers with a decimal comma show in one column.
type commaSurvey struct {
	noList       bool // some number cannot be a list, such as 1.234,50, -2,4 or 2,05
	belowOne     bool // some number begins with 0,
	fewest, most int  // digits after the comma
}

func (s *commaSurvey) add(text string) {
	before, after, _ := strings.Cut(text, ",")
	isItem := func(item string) bool { return item == "0" || item != "" && item[0] != '0' && allDigits(item) }
	s.noList = s.noList || !isItem(before) || !isItem(after)
	s.belowOne = s.belowOne || before == "0"

	if s.most == 0 {
		s.fewest = len(after)
	}
	s.fewest, s.most = min(s.fewest, len(after)), max(s.most, len(after))
}

// hasLists tells whether the commas in a column of numbers separate the items of lists.
func (t *Table) hasLists(column int) bool {
	s := &t.surveys[column]
	statedComma := t.options.DecimalMark == ',' || t.options.Earlier.DecimalMark == ','
	if !s.numbers.only[1].found() || statedComma {
		return false
	}

	points, longFractions := false, false
	for i := range t.surveys {
		numbers := &t.surveys[i].numbers
		if numbers.count != t.surveys[i].values {
			continue
		}
		if numbers.commas.noList {
			return false
		}
		points = points || numbers.only[0].found() || numbers.typedFraction
		longFractions = longFractions || numbers.commas.most > 1 || numbers.commas.belowOne
	}

	commas := s.numbers.commas
	if points {
		likeAmounts := commas.fewest == commas.most && commas.most > 1 && !s.numbers.whole
		return t.separator == ',' || !likeAmounts
	}
	// A file with commas between its fields is taken to have decimal points. A workbook or JSON has real numbers beside its texts.
	besideWholeNumbers := t.separator == ',' && s.numbers.whole || s.kinds[Number] > 0
	return besideWholeNumbers && !longFractions
}
