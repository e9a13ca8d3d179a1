package importer

import (
	"math/rand/v2"
	"regexp"
	"testing"
)

func TestSplitMomentFollowsTheGrammar(t *testing.T) {
	grammar := regexp.MustCompile(`^\d{4}-\d\d-\d\d(?:[ T]((?:[01]\d|2[0-3]):[0-5]\d(?::[0-5]\d(?:\.\d{1,6}0*)?)?) ?(Z|UTC|[-+]\d\d(?::?\d\d){0,2})?)?$`)
	samples := []string{"2026-12-31", "2026-12-31 23:59", "2026-12-31T20:59:59Z", "2026-12-31 00:00:00.1234560 UTC", "2026-12-31 10:00:00.0-05:30:15", "2026-12-31 19:00+0530"}
	const alphabet = "0034569 :-+.TZ"
	r := rand.New(rand.NewPCG(1, 2))
	for range 30_000 {
		text := samples[r.IntN(len(samples))]
		for range r.IntN(3) {
			at := r.IntN(len(text) + 1)
			inserted := string(alphabet[r.IntN(len(alphabet))])[:r.IntN(2)]
			text = text[:at] + inserted + text[min(at+r.IntN(2), len(text)):]
		}

		want := grammar.FindStringSubmatch(text)
		clock, zone, ok := splitMoment(text)
		if ok != (want != nil) || ok && (clock != want[1] || zone != want[2]) {
			t.Fatalf("%q gives %q, %q, %t; want %q", text, clock, zone, ok, want)
		}
	}
}
