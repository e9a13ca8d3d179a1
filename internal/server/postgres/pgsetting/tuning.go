package pgsetting

import (
	_ "embed"
	"math"
	"slices"
	"strconv"
	"strings"
)

// tuningText has settings that change no result. They are checked and shown, but have no effect. Each line has these columns of
// PostgreSQL's pg_settings: name, the default as SHOW gives it, vartype, unit, min_val, max_val and enumvals.
//
//go:embed tuning.txt
var tuningText string

func tuning() (list []definition) {
	for line := range strings.Lines(tuningText) {
		fields := strings.Split(strings.TrimSpace(line), "|")
		d := definition{name: fields[0], value: fields[1], parse: anyText}
		switch kind := fields[2]; kind {
		case "bool":
			d.parse = boolean
		case "enum":
			words := strings.Split(fields[6], ",")
			d.parse = oneOf(words...)
			if slices.Contains(words, "on") {
				d.parse = either(d.parse, boolean)
			}
		case "integer", "real":
			q := quantity{units: unitsByBase[fields[3]], isWhole: kind == "integer"}
			q.least, _ = strconv.ParseFloat(fields[4], 64) // PostgreSQL has written both
			q.most, _ = strconv.ParseFloat(fields[5], 64)
			d.parse = q.normal
		}
		list = append(list, d)
	}
	return list
}

var unitsByBase = map[string]units{"ms": milliseconds, "s": milliseconds.per(1000), "kB": kilobytes, "8kB": kilobytes.per(8)}

// per returns the same units for a setting that counts in steps of a size.
func (u units) per(size float64) (scaled units) {
	for _, x := range u {
		scaled = append(scaled, unit{x.name, x.size / size})
	}
	return scaled
}

// A quantity describes the values of a numeric setting.
type quantity struct {
	units       units // may be nil
	isWhole     bool
	least, most float64
}

func (q quantity) normal(text string) (string, error) {
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil {
		n, err = q.units.parse(text)
	}
	if q.isWhole {
		n = math.RoundToEven(n)
	}

	switch isInRange := q.least <= n && n <= q.most; {
	case err != nil, !isInRange:
		return "", errInvalid
	case !q.isWhole:
		return number(text)
	case q.units != nil && n > 0:
		return q.units.normal(text)
	}
	return strconv.Itoa(int(n)), nil
}
