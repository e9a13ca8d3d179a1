package fault

import (
	"fmt"
	"syscall"
	"testing"
)

func TestAdviceKeepsItsKindUntilItIsReplaced(t *testing.T) {
	t.Parallel()
	cause := Advised(Diverged, Advise(Rejoin, "Follow %s.", "the host"), "the histories differ")
	for name, c := range map[string]struct {
		err  error
		want bool
	}{
		"as it was made":          {cause, true},
		"wrapped":                 {fmt.Errorf("push: %w", cause), true},
		"with another message":    {New(Diverged, cause.Next, "push: %w", cause), true},
		"with another advice":     {New(Diverged, "Pull first.", "push: %w", cause), false},
		"around a local failure":  {Advised(Diverged, cause.Advice(), "push: %w", MarkOS(syscall.ENOSPC)), false},
		"the same words, no kind": {New(Diverged, "Follow the host.", "the histories differ"), false},
		"no error":                {nil, false},
	} {
		if got := Advises(c.err, Rejoin); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestAnEntranceWordsTheArguments(t *testing.T) {
	t.Parallel()
	type flagName string
	first := New(ImportRefused, "Correct 100% of the lines.", "a line is wrong").Advice()
	advice := first.Then(Advise(Plain, "Or, for %s, add %s.", "--price", flagName("--skip")))

	got := advice.Worded(func(arg any) any {
		if arg == flagName("--skip") {
			return "a tick"
		}
		return arg
	})
	if want := "Correct 100% of the lines. Or, for --price, add a tick."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
