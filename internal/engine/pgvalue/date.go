package pgvalue

import (
	"math"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Lengths in microseconds.
const (
	second = 1_000_000
	day    = 24 * 60 * 60 * second
)

// ZoneFunction is timezone of dialect 2, except that SQL with it is only replayed if its zone is a literal with a fixed offset.
const ZoneFunction = "pg_timezone"

func dateFunctions() []definition {
	return []definition{
		template("now; transaction_timestamp", "now()", nil),
		local("clock_timestamp", func(*call) any { return time.Now() }),
		template("age(timestamp); age(timestamptz)", "age(now()::DATE, $1)", nil),
		local("date_trunc(*,*,text)", truncateInZone),
		template("timezone(text,*)", ZoneFunction+"($1, $2)", native),
		template("extract; date_part; date_trunc; age; timezone; justify_days; justify_hours; justify_interval; make_date; make_time; make_timestamp; "+
			"to_timestamp(float8); to_char(time*); to_char(interval,*)", "$N($*)", native),
		template("make_timestamptz(*,float8)", "(make_timestamp($*)::TIMESTAMPTZ)", nil),
		local("make_timestamptz", func(c *call) any {
			if strings.ContainsAny(c.text(6), digits) { // its sign has another meaning than in timezone
				return c.unsupported("make_timestamptz with a numeric time zone")
			}
			return c.inZone(c.text(6), Timestamp, c.apply("make_timestamp", c.Params[:6], c.args[:6]...))
		}),
		function("make_interval", makeInterval),
		function("date_bin(*,timestamptz)", dateBin),
		routine("timestamp_bin", "date_bin", dateBin),
		function("isfinite(timestamptz); isfinite(timestamp); isfinite(date)", func(*call) any { return true }),
		routine("interval_isfinite", "isfinite", func(*call) any { return true }),
		{overloads: "overlaps", routine: "overlaps", generic: true, body: overlaps},
	}
}

// inZone is v AT TIME ZONE zone.
func (c *call) inZone(zone string, t *Type, v any) any {
	return c.apply("timezone", []*Type{Text, t}, zone, v)
}

func (c *call) micros(t *Type, cell any) int64 {
	n, err := sqlvalue.Micros(stringOf(cell), t.Kind)
	c.check(err)
	return n
}

// length returns the microseconds of an interval, in which a month has 30 days.
func (c *call) length(interval string) decimal.Decimal {
	months, days, micros, err := sqlvalue.IntervalParts(interval)
	c.check(err)
	return decimal.FromInt(30*months + days).Mul(decimal.FromInt(day)).Add(decimal.FromInt(micros))
}

// truncateInZone keeps the offset for a unit below a day, and else looks it up again.
func truncateInZone(c *call) any {
	truncate := func(v any) any { return c.apply("date_trunc", []*Type{Text, Timestamp}, c.args[0], v) }
	clock := c.inZone(c.text(2), TimestampTZ, c.args[1])
	if noon := "2001-01-01 12:00:00"; truncate(noon) != noon {
		return c.inZone(c.text(2), Timestamp, truncate(clock))
	}
	removed := c.micros(Timestamp, clock) - c.micros(Timestamp, truncate(clock))
	return c.value(sqlvalue.MomentOf(c.micros(TimestampTZ, c.args[1])-removed, sqlvalue.TimestampTZ))
}

func makeInterval(c *call) any {
	whole, rest := (c.int(4)*60+c.int(5))*60*second, math.RoundToEven(c.float(6)*second)
	cell, err := sqlvalue.IntervalOf(12*c.int(0)+c.int(1), 7*c.int(2)+c.int(3), whole+int64(rest))
	if err != nil || math.Abs(rest) > 1e18 { // PostgreSQL does not notice an overflow
		return c.unsupported("an interval of this length")
	}
	return cell
}

func dateBin(c *call) any {
	months, _, _, _ := sqlvalue.IntervalParts(c.text(0)) // length reports the error
	stride, exact := c.length(c.text(0)).Int64()
	switch {
	case months != 0:
		return c.unsupported("binning into intervals with months or years")
	case !exact || stride <= 0:
		return c.fail("22008", "stride must be greater than zero, and in range")
	}
	moment := c.micros(c.Result, c.args[1])
	excess := (moment - c.micros(c.Result, c.args[2])) % stride
	if excess < 0 {
		excess += stride
	}
	return c.value(sqlvalue.MomentOf(moment-excess, c.Result.Kind))
}

// period returns the ends that begin at argument i, in their order. If only one is known, it is the start. An unknown end is "".
func (c *call) period(i int) (start, end string) {
	start, end = c.text(i), c.text(i+1)
	if c.typeOf(i+1).Type == Interval {
		end = stringOf(c.apply("+", []*Type{c.typeOf(i).Type, Interval}, c.args[i], c.args[i+1]))
	}
	if start == "" || end != "" && end < start {
		return end, start
	}
	return start, end
}

func overlaps(c *call) any {
	start, end := c.period(0)
	laterStart, laterEnd := c.period(2)
	if laterStart < start {
		start, end, laterStart, laterEnd = laterStart, laterEnd, start, end
	}
	switch {
	case start < laterStart && laterStart < end:
		return true
	case end == "" || laterEnd == "":
		return nil
	}
	return start == laterStart
}
