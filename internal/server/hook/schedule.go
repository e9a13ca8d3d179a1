package hook

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Schedule is the schedule of a hook, such as "0 6 * * *" or "CRON_TZ=Europe/Berlin 0 6 * * *".
//
// Times with specific hours follow the wall clock: a time that daylight saving skips runs when the gap ends, and a repeated time
// runs once. Times for every hour follow elapsed time, so they run in both passes of a repeated hour.
type Schedule struct {
	spec   *cron.SpecSchedule
	zone   *time.Location
	hourly bool
}

// scheduledTime is one time of a Schedule.
type scheduledTime struct {
	name string // the same on every host
	at   time.Time
}

const (
	wallForm   = "2006-01-02T15:04"
	hourlyForm = "2006-01-02T15:04Z"
)

// ParseSchedule reads times in the form of cron. Without CRON_TZ they are those of this machine.
func ParseSchedule(text string) (Schedule, error) {
	fail := func(err error) (Schedule, error) {
		return Schedule{}, fault.New(fault.InvalidArgument, `aergo on "0 6 * * *" -- ./rates.sh runs a program at six every morning; "*/5 * * * *" every five minutes; "0 6 * * 0" on Sundays`, "%q is not a cron schedule: %w", text, err)
	}
	if !strings.Contains(text, " ") && !strings.HasPrefix(text, "@") { // cron panics at TZ= alone
		return fail(errNoTimes)
	}
	s, err := cron.ParseStandard(text)
	if err != nil {
		return fail(err)
	}
	spec, ok := s.(*cron.SpecSchedule)
	if !ok { // @every counts from the start of each host
		return fail(errEvery)
	}
	const allHours = 1<<24 - 1
	t := Schedule{spec: spec, zone: spec.Location, hourly: spec.Hour&allHours == allHours}
	if !t.hourly {
		spec.Location = time.UTC // next computes with wall-clock times in UTC
	}
	if t.first(time.Now()).at.IsZero() {
		return fail(errNever)
	}
	return t, nil
}

var (
	errNoTimes = errors.New("a schedule needs five fields: minute, hour, day, month, weekday")
	errEvery   = errors.New("@every is not supported, because its interval would restart on each host")
	errNever   = errors.New("there is no such day")
)

// Next returns the first time after now.
func (t Schedule) Next(now time.Time) time.Time { return t.first(now).at.In(t.zone) }

func (t Schedule) first(after time.Time) scheduledTime {
	if t.hourly {
		return t.next(after)
	}
	n := t.next(wall(after.In(t.zone)))
	for !n.at.IsZero() && !n.at.After(after) { // after falls into the hour that is repeated
		n = t.next(wall(n.at.In(t.zone)))
	}
	return n
}

// before returns the name of a position from which the first scheduled time after now follows.
func (t Schedule) before(now time.Time) string {
	first, _ := time.Parse(t.form(), t.first(now).name) // it was written in this form
	return first.Add(-time.Minute).Format(t.form())
}

func (t Schedule) form() string {
	if t.hourly {
		return hourlyForm
	}
	return wallForm
}

// after returns the time that follows the one with a name.
func (t Schedule) after(name string) (scheduledTime, error) {
	last, err := time.Parse(t.form(), name)
	return t.next(last), err
}

// next returns the scheduled time after last. last is a wall-clock time, or an instant if the schedule is for every hour.
func (t Schedule) next(last time.Time) scheduledTime {
	n := t.spec.Next(last)
	switch {
	case n.IsZero():
		return scheduledTime{}
	case t.hourly:
		return scheduledTime{n.UTC().Format(hourlyForm), n}
	}
	return scheduledTime{n.Format(wallForm), instant(n, t.zone)}
}

// wall returns the wall-clock reading of t as a time in UTC.
func wall(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// instant returns the instant at which the wall clock first shows a time, or skips it.
func instant(shown time.Time, zone *time.Location) time.Time {
	t := time.Date(shown.Year(), shown.Month(), shown.Day(), shown.Hour(), shown.Minute(), 0, 0, zone)
	begin, end := t.ZoneBounds()
	switch is := wall(t); {
	case is.After(shown): // it was jumped over just before t
		return begin
	case is.Before(shown): // or will be just after t
		return end
	}
	if !begin.IsZero() {
		_, offset := begin.Add(-time.Second).Zone()
		if earlier := shown.Add(-time.Duration(offset) * time.Second); earlier.Before(begin) {
			return earlier.In(zone)
		}
	}
	return t
}

// Find implements Source. It does not find a run that is older than maxMissed allows.
func (t Schedule) Find(_ context.Context, _ Hook, after, id string) (Message, error) {
	next, err := t.after(after)
	if err != nil {
		return Message{}, err
	}
	missed, _ := t.due(next, time.Now())
	for _, at := range missed {
		if at.name == id {
			return t.message(at)
		}
	}
	return Message{}, nil
}

func (t Schedule) message(at scheduledTime) (Message, error) {
	text, err := json.Marshal(map[string]string{"id": at.name, "time": at.at.In(t.zone).Format(time.RFC3339)})
	return Message{ID: at.name, At: at.name, Text: text}, err
}

// Follow implements Source. It sends a message at each scheduled time.
func (t Schedule) Follow(ctx context.Context, _ Hook, after string, send func(Message) error) error {
	next, err := t.after(after)
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		// A machine may sleep, and its clock may be set, so it looks at the clock every minute.
		for wait := time.Until(next.at); wait > 0; wait = time.Until(next.at) {
			if !sleep(ctx, min(wait, time.Minute)) {
				return ctx.Err()
			}
		}
		if next.at.IsZero() {
			return errNever
		}
		var missed []scheduledTime
		missed, next = t.due(next, time.Now())
		for _, at := range missed {
			m, err := t.message(at)
			if err != nil {
				return err
			}
			if err := send(m); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// due returns the last maxMissed times from first until now, and the time after them. A stranger may choose first, so the work
// must not grow with its age: due looks back from now, twice as far each time.
func (t Schedule) due(first scheduledTime, now time.Time) (list []scheduledTime, next scheduledTime) {
	for back := time.Hour; ; back *= 2 {
		next = t.first(now.Add(-back))
		all := !next.at.IsZero() && !next.at.After(first.at)
		if all {
			next = first
		}
		for list = nil; !next.at.IsZero() && !next.at.After(now); {
			list = append(list, next)
			next, _ = t.after(next.name) // it was written in this form
		}
		if all || len(list) >= maxMissed || back > oldestMissed {
			return list[max(0, len(list)-maxMissed):], next
		}
	}
}
