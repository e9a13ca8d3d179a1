package sqlvalue

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
)

func drawNumber(random *rand.Rand) string {
	digits := func(most int) string {
		var text strings.Builder
		for range random.IntN(most + 1) {
			text.WriteByte("0099123456789"[random.IntN(13)])
		}
		return text.String()
	}
	most := []int{2, 9, 19}[random.IntN(3)]
	return []string{"", "", "-", "+"}[random.IntN(4)] + digits(most) + []string{"", ".", ".", ".."}[random.IntN(4)] + digits(most)
}

func TestSmallDecimalsAreLikeOthers(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	fast, slow := decimalOrder(), collate(decimal.Parse, decimal.Decimal.Cmp)
	for range 2000 {
		sum := decimalAggregate("sum", false).start()
		var want decimal.Decimal
		var texts []string
		for range 12 {
			a, b := drawNumber(random), drawNumber(random)
			if got, want := fast(a, b), slow(a, b); got != want {
				t.Fatalf("%q and %q compare as %d, want %d", a, b, got, want)
			}
			d, invalid := decimal.Parse(a)
			if err := sum.Add([]any{a}); (err == nil) != (invalid == nil) {
				t.Fatalf("adding %q: %v", a, err)
			}
			if invalid == nil {
				texts = append(texts, a)
				if len(texts) > 1 { // the first one is removed again
					want = want.Add(d)
				}
			}
		}
		if len(texts) < 2 {
			continue
		}
		if err := sum.Remove([]any{texts[0]}); err != nil {
			t.Fatal(err)
		}
		if got, err := sum.Value(); got != want || err != nil {
			t.Fatalf("the sum of %q is %v, %v; want %v", texts[1:], got, err, want)
		}
	}
}

func TestSmallDecimalsDoNotOverflow(t *testing.T) {
	sum := decimalAggregate("sum", false).start()
	for range 100 {
		if err := sum.Add([]any{"999999999999999999"}); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := sum.Value(); got != decimal.MustParse("99999999999999999900") || err != nil {
		t.Errorf("the sum is %v, %v", got, err)
	}
}

func TestStoredMomentsAreLikeOthers(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	layouts := map[Kind]string{Date: "2006-01-02", Timestamp: "2006-01-02 15:04:05.999999", TimestampTZ: "2006-01-02 15:04:05.999999-07"}
	kinds := []Kind{Date, Timestamp, TimestampTZ, Time}
	for range 20_000 {
		m := firstMoment + moment(random.Int64N(int64(endMoment-firstMoment)))
		m -= m.timeOfDay() % []moment{1, 1000, second}[random.IntN(3)]
		written := kinds[random.IntN(3)]
		text, err := m.format(written)
		if want := m.time().Format(layouts[written]); text != want || err != nil {
			t.Fatalf("%s is written as %s, %v", want, text, err)
		}

		changed := []byte(text)
		if random.IntN(2) == 0 {
			changed[random.IntN(len(changed))] = "01234569 -+:.T"[random.IntN(14)]
		}
		read := kinds[random.IntN(4)]
		got, isStored := parseStoredMoment(string(changed), read)
		if want, err := scanMoment(string(changed), read); isStored && (got != want || err != nil) {
			t.Fatalf("%s as %s is %d, want %d, %v", changed, read, got, want, err)
		}
	}
}
