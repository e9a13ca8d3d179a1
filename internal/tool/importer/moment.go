package importer

import "strings"

// splitMoment returns the time of day and the zone of a date of ISO 8601, each "" if the text has none. The seconds may have six decimals, and
// more only if those are zeros.
func splitMoment(text string) (clock, zone string, ok bool) {
	rest, ok := cutForm(text, "9999-99-99")
	if !ok || rest == "" {
		return "", "", ok
	}
	if rest[0] != ' ' && rest[0] != 'T' {
		return "", "", false
	}

	clock = rest[1:]
	rest, ok = cutClock(clock)
	zone = strings.TrimPrefix(rest, " ")
	if !ok || zone != "" && !isZone(zone) {
		return "", "", false
	}
	return clock[:len(clock)-len(rest)], zone, true
}

// cutForm returns what follows the beginning of a text, if that has the form. A digit of the form stands for any digit up to it.
func cutForm(text, form string) (rest string, ok bool) {
	if len(text) < len(form) {
		return text, false
	}
	for i := range len(form) {
		fitsDigit := '0' <= text[i] && text[i] <= form[i] && form[i] <= '9'
		if !fitsDigit && text[i] != form[i] {
			return text, false
		}
	}
	return text[len(form):], true
}

// cutClock returns what follows HH:MM, HH:MM:SS or HH:MM:SS.FFF.
func cutClock(text string) (rest string, ok bool) {
	const mostDecimals = 6
	rest, ok = cutForm(text, "29:59")
	if !ok || text[:2] > "23" {
		return text, false
	}
	rest, hasSeconds := cutForm(rest, ":59")
	if !hasSeconds {
		return rest, true
	}
	decimals, hasPoint := strings.CutPrefix(rest, ".")
	if !hasPoint {
		return rest, true
	}

	rest = strings.TrimLeft(decimals, "0123456789")
	decimals = decimals[:len(decimals)-len(rest)]
	return rest, decimals != "" && len(strings.TrimRight(decimals, "0")) <= mostDecimals
}

// isZone reports whether a text is Z, UTC, or an offset in hours, with or without minutes and seconds.
func isZone(text string) bool {
	if text == "Z" || text == "UTC" {
		return true
	}
	if text[0] != '+' && text[0] != '-' {
		return false
	}

	rest, ok := cutForm(text[1:], "99")
	for fields := 1; ok && rest != "" && fields < 3; fields++ {
		rest, ok = cutForm(strings.TrimPrefix(rest, ":"), "99")
	}
	return ok && rest == ""
}
