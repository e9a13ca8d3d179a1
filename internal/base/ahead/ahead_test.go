package ahead

import (
	"errors"
	"slices"
	"testing"
)

func TestAnErrorComesAfterTheItemsBeforeIt(t *testing.T) {
	damaged := errors.New("damaged")
	produce := func(emit func(int) error) error {
		for i := range 5 {
			if err := emit(i); err != nil {
				return err
			}
		}
		return damaged
	}

	for _, isLarge := range []bool{false, true} {
		var got []int
		err := Pass(isLarge, produce, func(i int) error {
			got = append(got, i)
			return nil
		})
		if err != damaged || !slices.Equal(got, []int{0, 1, 2, 3, 4}) {
			t.Errorf("large %v: got %v and %v", isLarge, got, err)
		}
	}
}

func TestTheProducerHasReturnedWhenTheConsumerFails(t *testing.T) {
	refused := errors.New("refused")
	hasReturned := false
	endless := func(emit func(int) error) error {
		defer func() { hasReturned = true }()
		for {
			if err := emit(0); err != nil {
				return err
			}
		}
	}

	err := Pass(true, endless, func(int) error { return refused })
	if err != refused || !hasReturned {
		t.Errorf("got %v, and the producer has returned: %v", err, hasReturned)
	}
}
