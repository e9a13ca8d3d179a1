package hook

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestSummerTime lets the clock run through both nights of 2000 in which Berlin changes its time.
func TestSummerTime(t *testing.T) {
	tier.Slow(t)
	spring, autumn := time.Date(2000, 3, 25, 12, 0, 0, 0, time.UTC), time.Date(2000, 10, 28, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		times string
		night time.Time
		want  string // when it ran in Berlin, in two days
	}{
		{"30 2 * * *", spring, "26T03:00+02:00 27T02:30+02:00"}, // 02:30 is skipped: it runs when the gap ends
		{"30 2 * * *", autumn, "29T02:30+02:00 30T02:30+01:00"}, // 02:30 comes twice: it runs once
		{"0 6 * * *", spring, "26T06:00+02:00 27T06:00+02:00"},
		{"0 6 * * *", autumn, "29T06:00+01:00 30T06:00+01:00"},
		{"0,30 2 * * *", spring, "26T03:00+02:00 26T03:00+02:00 27T02:00+02:00 27T02:30+02:00"},
		{"0 1-4 * * *", autumn, "29T01:00+02:00 29T02:00+02:00 29T03:00+01:00 29T04:00+01:00 30T01:00+01:00 30T02:00+01:00 30T03:00+01:00 30T04:00+01:00"},
		{"0 3 * * *", spring, "26T03:00+02:00 27T03:00+02:00"}, // the end of the gap is a time, too
		{"0 3 * * *", autumn, "29T03:00+01:00 30T03:00+01:00"},
	} {
		for _, life := range []time.Duration{48 * time.Hour, 37 * time.Minute} { // of a server, which then is away for as long
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(c.night))
				dir := t.TempDir()
				if _, err := Set(dir, Hook{Name: "rates", On: "CRON_TZ=Europe/Berlin " + c.times, URL: "https://example.org"}); err != nil {
					t.Fatal(err)
				}
				var ran, ids []string
				to := receiver(func(id string) (int, error) {
					ids = append(ids, id)
					return 200, nil
				})
				for time.Since(c.night) < 48*time.Hour {
					play(t, dir, &count{}, to, life)
					time.Sleep(life % (48 * time.Hour))
				}
				berlin, err := time.LoadLocation("Europe/Berlin")
				if err != nil {
					t.Skip(err)
				}
				for _, id := range ids {
					shown, err := time.Parse(wallForm, id)
					if err != nil {
						t.Fatal(err)
					}
					ran = append(ran, instant(shown, berlin).Format("02T15:04Z07:00"))
				}
				if got := strings.Join(ran, " "); got != c.want {
					t.Errorf("%s, lives of %s\n got %s\nwant %s", c.times, life, got, c.want)
				}
				if slices.Sort(ids); len(slices.Compact(ids)) != len(ran) {
					t.Errorf("%s: a time came twice: %s", c.times, ids)
				}
			})
		}
	}
}

// Every half hour means each half hour that passes, 50 in the longest day and 46 in the shortest.
func TestEveryHalfHour(t *testing.T) {
	half, err := ParseSchedule("CRON_TZ=Europe/Berlin */30 * * * *")
	if err != nil {
		t.Fatal(err)
	}
	for day, want := range map[time.Time]int{
		time.Date(2026, 3, 29, 0, 0, 0, 0, half.zone): 46, time.Date(2026, 10, 25, 0, 0, 0, 0, half.zone): 50, time.Date(2026, 12, 24, 0, 0, 0, 0, half.zone): 48,
	} {
		n := 0
		for at := half.first(day.Add(-time.Second)); at.at.Before(day.AddDate(0, 0, 1)); n++ {
			next, err := half.after(at.name)
			if err != nil || next.at.Sub(at.at) != 30*time.Minute {
				t.Fatal(at, next, err)
			}
			at = next
		}
		if n != want {
			t.Errorf("%s has %d half hours", day, n)
		}
	}
}

// A server that was away makes up for the times, but not for those of a whole year.
func TestMissedTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		if _, err := Set(dir, Hook{Name: "a", On: "CRON_TZ=UTC 0 * * * *", URL: "https://example.org"}); err != nil {
			t.Fatal(err)
		}
		var ids []string
		to := receiver(func(id string) (int, error) { ids = append(ids, id); return 200, nil })
		time.Sleep(10*time.Hour + time.Minute)
		play(t, dir, &count{}, to, time.Second)
		if len(ids) != 10 || ids[0] != "2000-01-01T01:00Z" {
			t.Error(ids)
		}
		ids = nil
		time.Sleep(365 * 24 * time.Hour)
		play(t, dir, &count{}, to, time.Second)
		if len(ids) != maxMissed || ids[maxMissed-1] != "2000-12-31T10:00Z" {
			t.Error(len(ids), ids)
		}
	})
}

// Two hosts run the same program at the same times, with clocks that differ. Each time counts once.
func TestTimesOfTwoHosts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ledger := &count{}
		for host := range 2 {
			go func() {
				time.Sleep(time.Duration(host) * 7 * time.Minute)
				r := Runner{Ledger: ledger, Log: slog.New(slog.DiscardHandler)}
				times, err := ParseSchedule("CRON_TZ=Europe/Berlin 0 6 * * *")
				if err != nil {
					t.Error(err)
				}
				_ = times.Follow(t.Context(), Hook{}, times.before(time.Now()), func(m Message) error {
					_, err := r.Ledger.Make(t.Context(), Hook{}, m, []json.RawMessage{json.RawMessage(fmt.Sprint(host))})
					return err
				})
			}()
		}
		time.Sleep(10 * 24 * time.Hour)
		synctest.Wait()
		if len(ledger.made) != 10 {
			t.Error(ledger.made)
		}
	})
}

func TestNoTimes(t *testing.T) {
	for _, s := range []string{"", "block", "TZ=Europe/Berlin", "0 6 * *", "0 25 * * *", "0 0 30 2 *", "@every 1h", "CRON_TZ=Europe/Berln 0 6 * * *", "CRON_TZ= 0 6 * * *x"} {
		if _, err := ParseSchedule(s); err == nil {
			t.Errorf("%q are times", s)
		}
	}
	if _, err := ParseSchedule("@daily"); err != nil {
		t.Error(err)
	}
}

// Who runs a hook again that has failed at its first time gets that time, and not the next one.
func TestAgainAtTheFirstTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, up := t.TempDir(), false
		if _, err := Set(dir, Hook{Name: "a", On: "CRON_TZ=UTC 0 6 * * *", URL: "https://example.org"}); err != nil {
			t.Fatal(err)
		}
		var ids []string
		to := receiver(func(id string) (int, error) {
			if !up {
				return 500, nil
			}
			ids = append(ids, id)
			return 200, nil
		})
		play(t, dir, &count{}, to, 7*time.Hour)
		up = true
		if _, err := RetryFailed(dir, "a", false); err != nil {
			t.Fatal(err)
		}
		play(t, dir, &count{}, to, time.Minute)
		if len(ids) != 1 || ids[0] != "2000-01-01T06:00" {
			t.Error(ids)
		}
	})
}

// A position in the year 1 costs no more than one of yesterday. A walk from there would take a billion steps.
func TestAncientPosition(t *testing.T) {
	now := time.Date(2000, 6, 1, 12, 0, 30, 0, time.UTC)
	for text, want := range map[string]string{
		"* * * * *":  "100 from 2000-06-01T10:21Z, then 2000-06-01T12:01Z",
		"* * * 1 *":  "100 from 2000-01-31T22:20Z, then 2001-01-01T00:00Z",
		"0 0 29 2 *": "4 from 1988-02-29T00:00, then 2004-02-29T00:00",
	} {
		times, err := ParseSchedule("CRON_TZ=UTC " + text)
		if err != nil {
			t.Fatal(err)
		}
		list, next := times.due(times.next(time.Time{}), now)
		if got := fmt.Sprintf("%d from %s, then %s", len(list), list[0].name, next.name); got != want {
			t.Errorf("%s: %s", text, got)
		}
	}
}

func TestAScheduledRunHasAnID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		times, err := ParseSchedule("CRON_TZ=Asia/Tokyo 15 20 * * *")
		if err != nil {
			t.Fatal(err)
		}
		after := times.before(time.Now())
		time.Sleep(24 * time.Hour)
		m, err := times.Find(t.Context(), Hook{}, after, "2000-01-01T20:15")
		if string(m.Text) != `{"id":"2000-01-01T20:15","time":"2000-01-01T20:15:00+09:00"}` {
			t.Errorf("%s: %v", m.Text, err)
		}
	})
}

func TestTheDefaultZoneIsTheServers(t *testing.T) {
	if times, err := ParseSchedule("45 23 * * 5"); err != nil || times.Next(time.Now()).Location() != time.Local {
		t.Error(times.zone, err)
	}
}
