package sqlvalue

import "time"

// Queries read and write a date for each row. These functions do that for the stored form without the general parser.

// parseStoredMoment reads a DATE, TIMESTAMP or TIMESTAMPTZ in the form that moment.format writes. Any other text gives false.
func parseStoredMoment(text string, k Kind) (m moment, ok bool) {
	const dateLength, timestampLength = len(time.DateOnly), len(time.DateTime)
	if k == Time || len(text) < dateLength || text[4] != '-' || text[7] != '-' {
		return 0, false
	}
	m, ok = dateOf(digitsValue(text[:4]), digitsValue(text[5:7]), digitsValue(text[8:10]))
	if !ok || len(text) == dateLength {
		return m, ok
	}

	if k == Date || len(text) < timestampLength || text[10] != ' ' || text[13] != ':' || text[16] != ':' {
		return 0, false
	}
	hours, minutes, seconds := digitsValue(text[11:13]), digitsValue(text[14:16]), digitsValue(text[17:19])
	if min(hours, minutes, seconds) < 0 || hours > 23 || max(minutes, seconds) > 59 {
		return 0, false
	}
	m += moment(hours*hour + minutes*minute + seconds*second)

	fraction := text[timestampLength:]
	if n := len(fraction) - len("+00"); n >= 0 && fraction[n:] == "+00" {
		fraction = fraction[:n]
	}
	if fraction == "" {
		return m, true
	}
	if fraction[0] != '.' || len(fraction) < 2 || len(fraction) > 1+maxFraction {
		return 0, false
	}
	micros := digitsValue(fraction[1:])
	for range 1 + maxFraction - len(fraction) {
		micros *= 10
	}
	return m + moment(micros), micros >= 0
}

// digitsValue returns the value of a few digits, or -1 if the text has another character.
func digitsValue(text string) (n int64) {
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return -1
		}
		n = n*10 + int64(text[i]-'0')
	}
	return n
}

// appendDate appends the day of a moment, which is in range, as YYYY-MM-DD.
func appendDate(text []byte, m moment) []byte {
	year, month, dayOfMonth := m.time().Date()
	text = append(appendPadded(text, int64(year), 4), '-')
	text = append(appendPadded(text, int64(month), 2), '-')
	return appendPadded(text, int64(dayOfMonth), 2)
}
