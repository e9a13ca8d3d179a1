// Package ahead lets another processor prepare the next items of a loop.
package ahead

import (
	"errors"
	"iter"
)

// waiting is the number of prepared items that may wait for the loop.
const waiting = 2

// errAbandoned is what a producer gets once the loop has ended.
var errAbandoned = errors.New("nobody takes the items")

// Of runs produce in its own goroutine, and yields the items that it emits. An error of produce comes last. produce must return when
// emit fails, and must not modify an item that it has emitted. It has returned when the loop ends, so the caller may then close
// what it reads.
func Of[T any](produce func(emit func(T) error) error) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		items, abandoned := make(chan T, waiting), make(chan struct{})
		emit := func(item T) error {
			select {
			case items <- item:
				return nil
			case <-abandoned:
				return errAbandoned
			}
		}

		var failure error
		go func() {
			defer close(items)
			failure = produce(emit)
		}()
		defer func() {
			close(abandoned)
			for range items {
			}
		}()

		for item := range items {
			if !yield(item, nil) {
				return
			}
		}
		if failure != nil {
			var none T
			yield(none, failure)
		}
	}
}

// Pass gives the items of produce to consume, and returns the first error in the order of the items. If isLarge is set, produce runs
// as in Of. A small job is faster without another goroutine.
func Pass[T any](isLarge bool, produce func(emit func(T) error) error, consume func(T) error) error {
	if !isLarge {
		return produce(consume)
	}
	for item, err := range Of(produce) {
		if err != nil {
			return err
		}
		if err := consume(item); err != nil {
			return err
		}
	}
	return nil
}
