// Package retry is the one policy for requests to a store: which failures are repeated, after which pauses, and for how long.
//
// A driver sends each request once. It tells the [Kind] of a failure with [Kind.Mark], and reports bytes that move with [Sent] and
// [Progress]. Callers use objectstore.WithRetry, which runs each request in [Policy.Do].
package retry

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"
)

// Kind says what a failed request has done, and whether another attempt can help.
type Kind int

// The kinds of failures.
const (
	Unknown Kind = iota // the request may have had its effect, or may have it later; also any error without a mark
	Passing             // it had no effect, and may succeed later
	Final               // it had no effect, and would fail again
)

type marked struct {
	error
	kind Kind
}

func (m marked) Unwrap() error { return m.error }

// Mark gives an error this kind, in place of any that it had. It returns nil for nil.
func (k Kind) Mark(err error) error {
	if err == nil {
		return nil
	}
	return marked{err, k}
}

// KindOf returns the kind of an error.
func KindOf(err error) Kind {
	m, _ := errors.AsType[marked](err)
	return m.kind
}

const (
	// Patience is the default of Policy.Patience.
	Patience = 15 * time.Second
	// briefPatience outlasts a hiccup. See Briefly.
	briefPatience = 2 * time.Second

	// The pause between attempts doubles from firstPause to lastPause. Up to half of it is left out at random, so that clients
	// which were refused together do not come back together.
	firstPause = 10 * time.Millisecond
	lastPause  = time.Second

	// blindAttempts is how often a read is sent if nothing says that its failure will pass.
	blindAttempts = 3
)

// Policy describes a request.
type Policy struct {
	Patience time.Duration // how long failures and silence are tolerated; a transfer that makes progress has no limit
	Writes   bool          // the caller must learn the outcome, so an Unknown failure is repeated like a Passing one
	Size     int64         // expected bytes, which give more time to a driver that reports no progress
	Answers  []error       // errors that are results, such as "not found"
}

type briefKey struct{}

// Briefly returns a context whose requests tolerate errors for only two seconds. It is for a caller who can go on without the store.
func Briefly(ctx context.Context) context.Context { return context.WithValue(ctx, briefKey{}, true) }

// Do repeats a request until it succeeds, fails for good, or has used up the patience. It returns the last error, which is
// Unknown if that of any attempt was. Within another Do it makes one attempt, so that layers do not multiply the attempts.
func (p Policy) Do(ctx context.Context, request func(context.Context) error) error {
	if watchdogOf(ctx) != nil {
		return request(ctx)
	}
	patience := cmp.Or(p.Patience, Patience)
	silence := patience / 3 // a dead connection is given up soon; later attempts allow for a slow server
	var spent time.Duration
	unknown := 0
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		began := time.Now()
		stalled, err := attempt(ctx, patience+timeFor(p.Size), silence, request)
		if err == nil || p.isAnswer(err) {
			return err
		}
		kind, limit := KindOf(err), patience
		if kind == Unknown {
			unknown++
		} else if unknown > 0 {
			err = Unknown.Mark(err)
		}
		if stalled == 0 && ctx.Value(briefKey{}) != nil {
			limit = min(limit, briefPatience)
		}
		spent += cmp.Or(stalled, min(time.Since(began), patience/3)) // a long transfer that breaks off is repeated, too
		if kind == Final || spent >= limit || !p.Writes && unknown == blindAttempts {
			return err
		}
		wait := pause - rand.N(pause/2)
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return err
		}
		spent, silence = spent+wait, patience*2/3
	}
}

func (p Policy) isAnswer(err error) bool {
	return slices.ContainsFunc(p.Answers, func(answer error) bool { return errors.Is(err, answer) })
}
