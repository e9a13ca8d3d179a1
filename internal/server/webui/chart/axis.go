package chart

import (
	"math"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"
)

const (
	// intervals is about how many parts the ticks divide an axis into.
	intervals = 6

	// axisChars is how many characters fit below a plot. On a phone, the style sheet hides every second label.
	axisChars = 72
)

// Tick is a label on an axis.
type Tick struct {
	At   Percent
	Text string
}

// scale maps the numbers from low to high onto an axis that has a tick at each step.
type scale struct{ low, high, step float64 }

// roundScale widens a range to multiples of a round step. If whole is set, no tick is a fraction.
func roundScale(low, high float64, whole bool) scale {
	if high-low < 1/maxMagnitude {
		high = low + 1
	}
	step := roundStep(max((high-low)/intervals, math.Abs(high)*1e-11)) // ticks have 12 digits
	if whole {
		step = max(step, 1)
	}
	low, high = math.Floor(low/step)*step, math.Ceil(high/step)*step
	return scale{low, max(high, low+step), step}
}

// roundStep rounds up to 1, 2 or 5 times a power of ten.
func roundStep(least float64) float64 {
	power := math.Pow10(int(math.Floor(math.Log10(least))))
	for _, factor := range []float64{1, 2, 5} {
		if factor*power >= least {
			return factor * power
		}
	}
	return 10 * power
}

func (s scale) at(n float64) Percent { return Percent((n - s.low) / (s.high - s.low) * 100) }

func (s scale) ticks() (list []Tick) {
	first := math.Round(s.low / s.step)
	for i := range int(math.Round((s.high-s.low)/s.step)) + 1 {
		n := (first + float64(i)) * s.step
		list = append(list, Tick{s.at(n), s.text(n)})
	}
	return list
}

// text abbreviates a tick only if the steps are large, so that a year stays a year.
func (s scale) text(n float64) string {
	suffix := ""
	if thousands := int(math.Log10(s.step*2) / 3); n != 0 && s.step >= 1000 && thousands <= 4 {
		n, suffix = n/math.Pow10(3*thousands), []string{"k", "M", "B", "T"}[thousands-1]
	}
	return strconv.FormatFloat(n, 'g', 12, 64) + suffix
}

// upwards turns ticks so that they begin at the bottom.
func upwards(ticks []Tick) []Tick {
	for i := range ticks {
		ticks[i].At = 100 - ticks[i].At
	}
	return ticks
}

func numberAxis(numbers []float64) (positions []Percent, ticks []Tick) {
	fractions := slices.ContainsFunc(numbers, func(n float64) bool { return n != math.Trunc(n) })
	s := roundScale(slices.Min(numbers), slices.Max(numbers), !fractions)
	for _, n := range numbers {
		positions = append(positions, s.at(n))
	}
	return positions, s.ticks()
}

func categoryAxis(labels []string) (positions []Percent, ticks []Tick) {
	for i := range labels {
		positions = append(positions, bandCenter(i, len(labels)))
	}
	return positions, categoryTicks(labels, fitting(labels))
}

// bandCenter returns the middle of part i of an axis that has n equal parts.
func bandCenter(i, n int) Percent { return (Percent(i) + 0.5) * 100 / Percent(n) }

// categoryTicks labels at most limit bands, at equal distances.
func categoryTicks(labels []string, limit int) (list []Tick) {
	stride := (len(labels) + limit - 1) / limit
	for i := (stride - 1) / 2; i < len(labels); i += stride {
		list = append(list, Tick{bandCenter(i, len(labels)), shorten(labels[i], maxTickText)})
	}
	return list
}

// fitting returns how many of the labels fit below a plot.
func fitting(labels []string) int {
	longest := 0
	for _, label := range labels {
		longest = max(longest, utf8.RuneCountInString(label))
	}
	return axisChars / (min(longest, maxTickText) + 2)
}

// timeAxis places times that span at least a second, with ticks at round times of the clock or the calendar.
func timeAxis(times []time.Time) (positions []Percent, ticks []Tick) {
	first, last := slices.MinFunc(times, time.Time.Compare), slices.MaxFunc(times, time.Time.Compare)
	s := scale{low: float64(first.UnixMilli()), high: float64(last.UnixMilli())}
	for _, t := range times {
		positions = append(positions, s.at(float64(t.UnixMilli())))
	}
	nth, layout := roundTimes(first, (s.high-s.low)/1000/intervals)
	for i := 0; !nth(i).After(last); i++ {
		if t := nth(i); !t.Before(first) {
			ticks = append(ticks, Tick{s.at(float64(t.UnixMilli())), t.Format(layout)})
		}
	}
	return positions, ticks
}

// roundTimes returns a series of round times that are at least some seconds apart, and their layout. It begins no later than from.
func roundTimes(from time.Time, seconds float64) (nth func(int) time.Time, layout string) {
	const minute, hour, day = 60, 60 * 60, 24 * 60 * 60
	y, m, d := from.Date()
	date := func(year int, month time.Month, day, second int) time.Time {
		return time.Date(year, month, day, 0, 0, second, 0, from.Location())
	}
	for _, unit := range []struct {
		seconds int
		counts  []int
		layout  string
		after   func(n int) time.Time
	}{
		{1, []int{1, 2, 5, 15, 30}, time.TimeOnly, func(n int) time.Time { return date(y, m, d, from.Hour()*hour+n) }},
		{minute, []int{1, 2, 5, 15, 30}, "15:04", func(n int) time.Time { return date(y, m, d, n*minute) }},
		{hour, []int{1, 3, 6, 12}, "Mon 15:04", func(n int) time.Time { return date(y, m, d, n*hour) }},
		{day, []int{1, 2, 7, 14}, "Jan 2", func(n int) time.Time { return date(y, m, d+n, 0) }},
		{31 * day, []int{1, 2, 3, 6}, "Jan 2006", func(n int) time.Time { return date(y, time.Month(1+n), 1, 0) }},
	} {
		for _, count := range unit.counts {
			if float64(count*unit.seconds) >= seconds {
				return func(i int) time.Time { return unit.after(i * count) }, unit.layout
			}
		}
	}
	years := int(roundStep(max(seconds/(366*day), 1)))
	return func(i int) time.Time { return date(y-y%years+i*years, 1, 1, 0) }, "2006"
}
