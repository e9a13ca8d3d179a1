package sqlvalue

// Micros returns the microseconds since 2000-01-01 of a DATE, TIMESTAMP or TIMESTAMPTZ, or those since midnight of a TIME.
func Micros(text string, k Kind) (int64, error) {
	m, err := parseMoment(text, k)
	return int64(m), err
}

// MomentOf is the inverse of [Micros].
func MomentOf(micros int64, k Kind) (string, error) { return moment(micros).format(k) }

// IntervalParts returns the three parts of an INTERVAL.
func IntervalParts(text string) (months, days, micros int64, err error) {
	v, err := parseInterval(text)
	return v.months, v.days, v.micros, err
}

// IntervalOf is the inverse of [IntervalParts].
func IntervalOf(months, days, micros int64) (string, error) {
	return interval{months, days, micros}.format()
}
