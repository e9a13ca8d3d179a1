package sqlvalue

import (
	"slices"

	"github.com/aergo-git/aergo-git/decimal"
)

// table lists all operators and functions. Like PostgreSQL, it prefers TIMESTAMPTZ to TIMESTAMP.
func table() []Overload { return slices.Concat(numeric(), temporalOperators(), temporalFunctions()) }

func numeric() []Overload {
	type number = decimal.Decimal
	return []Overload{
		binary("+", decimals, decimals, decimals, number.Add),
		binary("-", decimals, decimals, decimals, number.Sub),
		binary("*", decimals, decimals, decimals, number.Mul),
		checked("/", decimals, decimals, decimals, divideDecimal),
		checked("%", decimals, decimals, decimals, modDecimal),
		unary("-", decimals, decimals, number.Neg),
		unary("abs", decimals, decimals, number.Abs),
		unary("sign", decimals, decimals, func(d number) number { return decimal.FromInt(int64(d.Sign())) }),
		unary("round", decimals, decimals, func(d number) number { return d.Round(0) }),
		binary("round", decimals, integers, decimals, roundTo),
		unary("trunc", decimals, decimals, func(d number) number { return truncateTo(d, 0) }),
		binary("trunc", decimals, integers, decimals, truncateTo),
		unary("ceil", decimals, decimals, ceiling),
		unary("ceiling", decimals, decimals, ceiling),
		unary("floor", decimals, decimals, floor),
		checked("mod", decimals, decimals, decimals, modDecimal),
		checked("div", decimals, decimals, decimals, wholeQuotient),
		unary("scale", decimals, integers, func(d number) int64 { return int64(d.Scale()) }),
		unary("trim_scale", decimals, decimals, trimScale),

		binary("+", reals, reals, reals, func(a, b float64) float64 { return a + b }),
		binary("-", reals, reals, reals, func(a, b float64) float64 { return a - b }),
		checked("*", reals, reals, reals, multiplyReal),
		checked("/", reals, reals, reals, divideReal),
		unary("-", reals, reals, func(f float64) float64 { return -f }),

		decimalAggregate("sum", false),
		decimalAggregate("avg", true),
		aggregate("bool_and", booleans, func() total[bool] { return &truths{all: true} }),
		aggregate("every", booleans, func() total[bool] { return &truths{all: true} }),
		aggregate("bool_or", booleans, func() total[bool] { return &truths{} }),
	}
}

func temporalOperators() []Overload {
	sum := func(a, b moment) moment { return a + b }
	subtractInterval := func(m moment, v interval) moment { return addInterval(m, v.negate()) }
	return []Overload{
		binary("+", dates, integers, dates, addDays),
		binary("+", integers, dates, dates, swapped(addDays)),
		binary("-", dates, integers, dates, func(m moment, n int64) moment { return addDays(m, -n) }),
		binary("-", dates, dates, integers, func(a, b moment) int64 { return int64((a - b) / day) }),
		binary("+", dates, times, timestamps, sum),
		binary("+", times, dates, timestamps, sum),
		binary("+", dates, intervals, timestamps, addInterval),
		binary("+", intervals, dates, timestamps, swapped(addInterval)),
		binary("-", dates, intervals, timestamps, subtractInterval),

		binary("+", instants, intervals, instants, addInterval),
		binary("+", intervals, instants, instants, swapped(addInterval)),
		binary("-", instants, intervals, instants, subtractInterval),
		binary("-", instants, instants, intervals, between),
		binary("+", timestamps, intervals, timestamps, addInterval),
		binary("+", intervals, timestamps, timestamps, swapped(addInterval)),
		binary("-", timestamps, intervals, timestamps, subtractInterval),
		binary("-", timestamps, timestamps, intervals, between),

		binary("+", times, intervals, times, addToTime),
		binary("+", intervals, times, times, swapped(addToTime)),
		binary("-", times, intervals, times, func(m moment, v interval) moment { return addToTime(m, v.negate()) }),
		binary("-", times, times, intervals, func(a, b moment) interval { return interval{micros: int64(a - b)} }),

		binary("+", intervals, intervals, intervals, interval.add),
		binary("-", intervals, intervals, intervals, func(a, b interval) interval { return a.add(b.negate()) }),
		unary("-", intervals, intervals, interval.negate),
		binary("*", intervals, reals, intervals, interval.multiply),
		binary("*", reals, intervals, intervals, swapped(interval.multiply)),
		checked("/", intervals, reals, intervals, interval.divide),
	}
}

func temporalFunctions() []Overload {
	exactParts := form[part]{kind: Decimal, write: func(p part) (any, error) { return p.exact, nil }}
	realParts := form[part]{kind: Real, write: func(p part) (any, error) { return reals.write(p.approx) }}
	partOf := func(k Kind) func(string, moment) (part, error) {
		return func(field string, m moment) (part, error) { return momentPart(field, m, k) }
	}
	toChar := func(k Kind) func(moment, string) (any, error) {
		return func(m moment, format string) (any, error) { return momentToChar(m, format, k) }
	}
	fixedZones := form[Zone]{kind: Text, read: fromText(Text, fixedZone)}
	namedZones := form[Zone]{kind: Text, read: fromText(Text, namedZone)}
	intervalZones := form[Zone]{kind: Interval, read: fromText(Interval, intervalZone)}
	return []Overload{
		checked("extract", texts, instants, exactParts, partOf(TimestampTZ)),
		checked("extract", texts, timestamps, exactParts, partOf(Timestamp)),
		checked("extract", texts, dates, exactParts, partOf(Date)),
		checked("extract", texts, times, exactParts, timePart),
		checked("extract", texts, intervals, exactParts, intervalPart),
		checked("date_part", texts, instants, realParts, partOf(TimestampTZ)),
		checked("date_part", texts, timestamps, realParts, partOf(Timestamp)),
		checked("date_part", texts, dates, realParts, partOf(Timestamp)),
		checked("date_part", texts, times, realParts, timePart),
		checked("date_part", texts, intervals, realParts, intervalPart),

		checked("date_trunc", texts, instants, instants, truncateMoment),
		checked("date_trunc", texts, timestamps, timestamps, truncateMoment),
		checked("date_trunc", texts, dates, instants, truncateMoment),
		checked("date_trunc", texts, intervals, intervals, truncateInterval),
		binary("age", instants, instants, intervals, age),
		binary("age", timestamps, timestamps, intervals, age),
		unary("justify_days", intervals, intervals, justifyDays),
		unary("justify_hours", intervals, intervals, justifyHours),
		unary("justify_interval", intervals, intervals, justifyInterval),

		ternary("make_date", integers, integers, integers, dates, makeDate),
		ternary("make_time", integers, integers, reals, times, makeTime),
		{Name: "make_timestamp", Params: []Kind{Integer, Integer, Integer, Integer, Integer, Real}, Result: Timestamp, call: makeTimestamp},
		unary("to_timestamp", reals, instants, fromUnix),

		checked("to_char", instants, texts, textsOrNull, toChar(TimestampTZ)),
		checked("to_char", timestamps, texts, textsOrNull, toChar(Timestamp)),
		checked("to_char", dates, texts, textsOrNull, toChar(TimestampTZ)),
		checked("to_char", intervals, texts, textsOrNull, intervalToChar),

		local(binary("timezone", namedZones, instants, timestamps, Zone.toLocal)),
		local(binary("timezone", namedZones, timestamps, instants, Zone.toUTC)),
		local(binary("timezone", namedZones, dates, timestamps, Zone.toLocal)),
		binary("timezone", fixedZones, instants, timestamps, Zone.toLocal),
		binary("timezone", fixedZones, timestamps, instants, Zone.toUTC),
		binary("timezone", fixedZones, dates, timestamps, Zone.toLocal),
		binary("timezone", intervalZones, instants, timestamps, Zone.toLocal),
		binary("timezone", intervalZones, timestamps, instants, Zone.toUTC),
		binary("timezone", intervalZones, dates, timestamps, Zone.toLocal),

		aggregate("sum", intervals, func() total[interval] { return &intervalSum{} }),
		aggregate("avg", intervals, func() total[interval] { return &intervalSum{average: true} }),
	}
}

func makeTimestamp(args []any) (_ any, err error) {
	var n [5]int64
	for i := range n {
		n[i] = integers.arg(args[i], &err)
	}
	seconds := reals.arg(args[5], &err)
	if err != nil {
		return nil, err
	}
	date, err := makeDate(n[0], n[1], n[2])
	if err != nil {
		return nil, err
	}
	timeOfDay, err := makeTime(n[3], n[4], seconds)
	return timestamps.result(date+timeOfDay, err)
}
