package pgsetting

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

var (
	utcNames     = []string{"UTC", "GMT", "Etc/UTC", "Etc/GMT", "UCT", "Universal", "Zulu", "<+00>-00"}
	posixZone    = lazyregexp.New(`^[A-Za-z]{3,}([-+]?)(\d[\d:]*)$`) // without summer time, such as KST-9
	zoneInterval = lazyregexp.New(`(?i)^interval\s*'([-+]?\d+):(\d\d)(?::00)?'$`)
)

// timeZone reads the name of a zone, or its offset east of Greenwich as hours or as an interval.
func timeZone(text string) (string, error) {
	offset, err := time.ParseDuration(text + "h")
	if m := zoneInterval().FindStringSubmatch(text); m != nil {
		offset, err = time.ParseDuration(m[1] + "h" + m[2] + "m")
	} else if strings.Contains(text, "'") {
		return "", errRefused
	}
	if err == nil {
		return fixedZone(offset)
	} else if name := slicesx.Find(utcNames, func(name string) bool { return strings.EqualFold(name, text) }); name != "" {
		return name, nil
	}
	if posixZone().MatchString(text) && sqlvalue.IsFixedZone(zoneOf(text)) {
		return strings.ToUpper(text), nil
	}
	if _, err := sqlvalue.SessionZone(text); err != nil || text == "" {
		return "", errInvalid
	}
	return sqlvalue.ZoneSpelling(text), nil
}

// fixedZone names an offset as POSIX does, which counts to the west.
func fixedZone(east time.Duration) (string, error) {
	if east%time.Minute != 0 || east.Abs() > 15*time.Hour {
		return "", errRefused
	}
	clock := strings.TrimSuffix(time.Time{}.Add(east.Abs()).Format("15:04"), ":00")
	if east < 0 {
		return "<-" + clock + ">+" + clock, nil
	}
	return "<+" + clock + ">-" + clock, nil
}

func zoneOf(name string) string {
	if slices.Contains(utcNames, name) {
		return ""
	} else if _, offset, fixed := strings.Cut(name, ">"); fixed {
		return "UTC" + offset
	}
	if m := posixZone().FindStringSubmatch(name); m != nil {
		return "UTC" + cmp.Or(m[1], "+") + m[2]
	}
	return name
}

// Zone returns the time zone as AT TIME ZONE takes it, or "" for UTC.
func (s *Settings) Zone() string { return zoneOf(s.Value("timezone")) }
