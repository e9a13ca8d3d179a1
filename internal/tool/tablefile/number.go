package tablefile

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"

	"github.com/aergo-git/aergo-git/decimal"
)

// marks are the two decimal marks. Arrays of two readings are in this order.
const marks = ".,"

// currencies are those that people write without a currency sign.
var currencies = strings.Fields(`EUR USD GBP CHF JPY CNY KRW INR CAD AUD NZD SEK NOK DKK PLN CZK HUF RON BRL MXN ZAR SGD HKD TRY RUB UAH ILS AED
	US$ CA$ AU$ NZ$ HK$ R$ A$ C$ Fr. kr. kr zł Kč Ft 원 円 元`)

func isCurrency(text string) bool {
	symbol, size := utf8.DecodeRuneInString(text)
	return size == len(text) && unicode.Is(unicode.Sc, symbol) || slices.Contains(currencies, text)
}

// amount is the text of a number, taken apart without knowing its decimal mark.
type amount struct {
	digits   string // with their marks and separators
	exponent string // such as e-07
	currency string
	sign     byte   // '-', '+' or 0
	plain    string // the whole text, if it is only the digits after an optional hyphen
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// leadingDigits returns the number of digits with which a text begins.
func leadingDigits(s string) (n int) {
	for n < len(s) && isDigit(s[n]) {
		n++
	}
	return n
}

func allDigits(s string) bool { return leadingDigits(s) == len(s) }

// splitAmount finds the sign and the currency around the digits of a number.
func splitAmount(text string) (a amount, ok bool) {
	if len(text) <= maxValueText && strings.IndexByte(text, 0xef) >= 0 { // East Asian keyboards type １２３
		text = width.Fold.String(text)
	}
	from, to := 0, len(text)
	for from < to && !isDigit(text[from]) {
		from++
	}
	for from < to && !isDigit(text[to-1]) {
		to--
	}
	if from == to && len(text) < 10 && strings.Contains(text, "-") { // accountants write zero as $ -
		a.digits = "0"
		ok = a.readAround(text, "")
		return a, ok && a.currency != ""
	}
	if from == to || len(text) > maxValueText {
		return a, false
	}
	if from > 0 && (text[from-1] == '.' || text[from-1] == ',') && !strings.HasSuffix(text[:from], "r.") { // .50, but not Fr.50
		from--
	}
	a.digits = text[from:to]
	before, after := text[:from], text[to:]
	for i := range len(a.digits) {
		if a.digits[i]|0x20 == 'e' {
			a.digits, a.exponent = a.digits[:i], a.digits[i:]
			break
		}
	}
	switch {
	case after == "" && before == "":
		a.plain = text
	case after == "" && before == "-":
		a.plain, a.sign = text, '-'
	default:
		ok = a.readAround(before, after)
		return a, ok
	}
	return a, true
}

// readAround reads what comes before and after the digits: at most one sign or pair of parentheses, and one currency.
func (a *amount) readAround(before, after string) bool {
	if after = strings.Replace(after, "–", "-", 1); strings.HasPrefix(after, ",-") || strings.HasPrefix(after, ".-") { // 12,- has no cents, and is not negative
		a.digits, after = a.digits+after[:1]+"00", after[2:]
	}
	if strings.Contains(before, "(") && strings.Contains(after, ")") {
		before, after = strings.Replace(before, "(", "-", 1), strings.Replace(after, ")", "", 1)
	}
	signs := 0
	a.currency = strings.TrimSpace(strings.Map(func(r rune) rune {
		switch r {
		case '-', '−', '–':
			a.sign = '-'
		case '+':
			a.sign = '+'
		default:
			return r
		}
		signs++
		return ' '
	}, before+" "+after))
	isName := slices.Contains(currencies, a.currency) && before == a.currency+"-" // CAD-1001
	known := a.currency == "" || isCurrency(a.currency) && !isName
	return known && signs <= 1 && !strings.Contains(after, "+") // 65+ is an age group
}

// read returns the number as the kind Number has it, if it is one with this decimal mark. A plain number keeps its leading zeros.
func (a amount) read(mark byte) (number string, ok bool) {
	whole, fraction, marked := a.digits, "", false
	if i := strings.IndexByte(a.digits, mark); i >= 0 {
		whole, fraction, marked = a.digits[:i], a.digits[i+1:], true
	}
	grouped := !allDigits(whole)
	switch {
	case !allDigits(fraction), grouped && (a.exponent != "" || !wellGrouped(whole)):
		return "", false
	case a.plain != "" && !grouped && a.exponent == "" && whole != "" && (mark == '.' || !marked) && (a.sign == 0 || whole != "0"):
		return a.plain, true
	case grouped:
		whole = strings.Join(strings.FieldsFunc(whole, func(r rune) bool { return r < '0' || r > '9' }), "")
	}
	d, err := decimal.Parse(strings.Trim(string(a.sign), "\x00") + whole + "." + fraction + a.exponent)
	return d.String(), err == nil
}

// padded tells whether the number has a leading zero, as a postcode has.
func (a amount) padded() bool { return a.digits[0] == '0' && leadingDigits(a.digits) > 1 }

// wellGrouped tells whether one separator divides digits in groups of three, or as in India: 12,34,567.
func wellGrouped(whole string) bool {
	first := leadingDigits(whole)
	r, size := utf8.DecodeRuneInString(whole[first:])
	if first == 0 || first > 3 || whole[0] == '0' || !strings.ContainsRune(".,'’ \u00a0\u202f\u2009", r) {
		return false
	}
	separator, inner := whole[first:first+size], 0
	for rest := whole[first:]; strings.HasPrefix(rest, separator); {
		n := leadingDigits(rest[size:])
		if rest = rest[size+n:]; rest == "" {
			return n == 3
		}
		if n != 3 && (n != 2 || r != ',' || first > 2) || inner != 0 && n != inner {
			return false
		}
		inner = n
	}
	return false
}

// ReadMoney reads an amount as any locale prints it. It fails for one such as 1.200, whose mark could be either.
func ReadMoney(text string) (number string, ok bool) {
	a, ok := splitAmount(text)
	point, ok1 := a.read('.')
	comma, ok2 := a.read(',')
	if ok1 {
		return point, ok && (!ok2 || point == comma)
	}
	return comma, ok && ok2
}
