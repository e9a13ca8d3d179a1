package pgsql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// The functions of a ledger compute in UTC. In a session with another time zone, a call whose result depends on the zone names it, or is refused.

func hasZone(t *pgvalue.Type) bool { return cmp.Or(t.Elem, t) == pgvalue.TimestampTZ }

// changeZone converts a moment to the local time of the session, or the other way round.
func (t *translator) changeZone(e *expr) *expr {
	refuseIf(e.Elem != nil, "a cast of "+e.SQL+" in a time zone other than UTC")
	if !hasZone(e.Type) {
		e = t.coerce(e, pgvalue.Timestamp)
	}
	return t.call("timezone", text(t.catalog.Zone()), e)
}

var zoneless = slicesx.Set(strings.Fields("now transaction_timestamp statement_timestamp clock_timestamp timezone min max count date_bin overlaps isfinite"))

// inZone returns the translation of a call that depends on the session's time zone, or else nil.
func (t *translator) inZone(f *pgvalue.Func, args []*expr) *expr {
	moment := slices.IndexFunc(args, func(e *expr) bool { return hasZone(e.Type) })
	if t.catalog.Zone() == "" || moment < 0 && !hasZone(f.Result) || zoneless[f.Name] || f.Result.IsPolymorphic() || f.Result == pgvalue.Bool {
		return nil
	}
	other := "" // the constant beside the moment
	if len(args) == 2 && moment >= 0 {
		other, _ = args[1-moment].cell.(string)
	}
	switch name, other := f.Name, strings.ToLower(other); {
	case name == "-" && f.Result == pgvalue.Interval, name == "to_timestamp" && len(args) == 1, name == "date_trunc" && len(args) == 3:
		return nil
	case name == "date_trunc":
		return t.call(name, args[0], args[1], text(t.catalog.Zone()))
	case other == "":
	case (name == "+" || name == "-") && !strings.Contains(other, " "), name != "to_char" && other == "epoch": // an interval without days
		return nil
	case (name == "+" || name == "-") && moment == 0 && !strings.Contains(other, ":"):
		return t.changeZone(t.call(name, t.changeZone(args[0]), args[1]))
	case (name == "extract" || name == "date_part") && !strings.HasPrefix(other, "timezone"):
		return t.call(name, args[0], t.changeZone(args[1]))
	case name == "to_char" && !strings.Contains(other, "tz") && !strings.Contains(other, "of"):
		return t.call(name, t.changeZone(args[0]), args[1])
	}
	panic(unsupported("%s in a time zone other than UTC", signature(f.Name, args)))
}
