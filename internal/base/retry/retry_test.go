package retry

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// All tests run on the fake clock of synctest.

func TestWhichFailuresAreRepeated(t *testing.T) {
	lost := errors.New("lost")
	busy, denied := Passing.Mark(errors.New("busy")), Final.Mark(errors.New("denied"))
	for name, x := range map[string]struct {
		writes, brief bool
		answers       []error // the last one repeats
		least, most   int     // attempts
		kind          Kind
	}{
		"a busy store recovers":         {answers: []error{busy, busy, busy, busy, nil}, least: 5, most: 5},
		"it stays busy":                 {answers: []error{busy}, least: 20, most: 40, kind: Passing},
		"the caller can do without":     {brief: true, answers: []error{busy}, least: 8, most: 12, kind: Passing},
		"a refusal":                     {writes: true, answers: []error{denied}, least: 1, most: 1, kind: Final},
		"a refusal after a lost answer": {writes: true, answers: []error{lost, denied}, least: 2, most: 2, kind: Unknown},
		"a write without an outcome":    {writes: true, answers: []error{lost}, least: 20, most: 40, kind: Unknown},
		"a read without a reason":       {answers: []error{lost}, least: 3, most: 3, kind: Unknown},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, p, n := t.Context(), Policy{Writes: x.writes}, 0
			if x.brief {
				ctx = Briefly(ctx)
			}
			err := p.Do(ctx, func(ctx context.Context) error {
				return p.Do(ctx, func(context.Context) error { n++; return x.answers[min(n, len(x.answers))-1] })
			})
			if n < x.least || n > x.most || KindOf(err) != x.kind || !errors.Is(err, x.answers[len(x.answers)-1]) {
				t.Errorf("%s: %d attempts end with %v, of kind %d", name, n, err, KindOf(err))
			}
		})
	}
}

func TestTimeoutsFollowProgress(t *testing.T) {
	const perSecond = 125_000 // 1 Mbit/s
	for name, x := range map[string]struct {
		second func(ctx context.Context, i int)
		works  bool
	}{
		"a slow download": {func(ctx context.Context, _ int) { Progress(ctx) }, true},
		"a slow upload":   {func(ctx context.Context, _ int) { Sent(ctx, perSecond) }, true},
		"an upload through large buffers": {func(ctx context.Context, i int) {
			if i%60 == 0 {
				Sent(ctx, 60*perSecond)
			}
		}, true},
		"an upload that stops": {func(ctx context.Context, i int) {
			if i < 100 {
				Sent(ctx, perSecond)
			}
		}, false},
		"a silent driver": {func(context.Context, int) {}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			err := Policy{Writes: true}.Do(t.Context(), func(ctx context.Context) error {
				for i := 0; i < 600 && ctx.Err() == nil; i++ {
					x.second(ctx, i)
					time.Sleep(time.Second)
				}
				return ctx.Err()
			})
			if (err == nil) != x.works || errors.Is(err, context.Canceled) {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}
