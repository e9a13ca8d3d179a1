package fault

import "errors"

// ErrEnough stops an iteration early without an error.
var ErrEnough = errors.New("enough")

// Enough returns the error of an iteration, or nil if ErrEnough has ended it.
func Enough(err error) error {
	if errors.Is(err, ErrEnough) {
		return nil
	}
	return err
}
