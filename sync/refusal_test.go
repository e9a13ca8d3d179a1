package sync

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

func TestAdviceOfAServerKeepsItsLines(t *testing.T) {
	err := refusal{"AG0750", "the action has changed", "aergo request drop 1a2b\r\nThen call\x1b again."}.asFault()
	if got, want := fault.Of(err).Next, "aergo request drop 1a2b\nThen call again."; got != want {
		t.Errorf("the advice is %q, want %q", got, want)
	}
}
