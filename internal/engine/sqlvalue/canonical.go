package sqlvalue

import (
	"strings"
	"time"
)

// Keeps reports whether a text is the cell that the type t stores for it, so that a conversion would neither change nor refuse it. It is a quick test
// for the texts, dates, timestamps and UUIDs that most rows have. After false, only the conversion can tell.
func (t Type) Keeps(text string) bool {
	switch t.Kind {
	case Text:
		return !t.Limited || len(text) <= t.Size
	case Date:
		return IsDate(text)
	case Time:
		return t.keepsClock(text)
	case Timestamp:
		return t.keepsTimestamp(text)
	case TimestampTZ:
		local, inUTC := strings.CutSuffix(text, "+00")
		return inUTC && t.keepsTimestamp(local)
	case UUID:
		return isUUID(text)
	}
	return false
}

// keepsValue is Keeps for a SQL value of a declared kind.
func (t Type) keepsValue(v any, declared Kind) bool {
	hasKind := declared == Any || declared == t.Kind
	switch x := v.(type) {
	case string:
		return (hasKind || declared == Text) && t.Keeps(x)
	case int64:
		return hasKind && t.Kind == Integer
	}
	return false
}

func (t Type) keepsTimestamp(text string) bool {
	const dateLength = len(time.DateOnly)
	return len(text) > dateLength && text[dateLength] == ' ' && IsDate(text[:dateLength]) && t.keepsClock(text[dateLength+1:])
}

// keepsClock reports whether a text is a time before 24:00 as appendClock writes it, with no more decimals than t has.
func (t Type) keepsClock(text string) bool {
	const clockLength = len(time.TimeOnly)
	if len(text) < clockLength || text[2] != ':' || text[5] != ':' {
		return false
	}
	if !isBelow(text[0:2], 24) || !isBelow(text[3:5], 60) || !isBelow(text[6:8], 60) {
		return false
	}
	if len(text) == clockLength {
		return true
	}

	most := maxFraction
	if t.Limited {
		most = min(t.Size, most)
	}
	decimals := text[clockLength+1:]
	hasShortestForm := text[clockLength] == '.' && decimals != "" && !strings.HasSuffix(decimals, "0")
	return hasShortestForm && len(decimals) <= most && isBelow(decimals, second)
}

// isBelow reports whether a short text has only digits, whose number is less than limit.
func isBelow(digits string, limit int) bool {
	n := 0
	for i := range len(digits) {
		if digits[i] < '0' || digits[i] > '9' {
			return false
		}
		n = n*10 + int(digits[i]-'0')
	}
	return n < limit
}

// isUUID reports whether a text is a UUID as parseUUID returns it.
func isUUID(text string) bool {
	const form = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
	if len(text) != len(form) {
		return false
	}
	for i := range len(form) {
		c := text[i]
		isDigit := '0' <= c && c <= '9' || 'a' <= c && c <= 'f'
		if form[i] == '-' && c != '-' || form[i] == 'x' && !isDigit {
			return false
		}
	}
	return true
}
