package render

import "testing"

func TestWrapError(t *testing.T) {
	const text = "✗ AG0752 nothing was merged, because work would be lost: the merge has 1 open conflict, item[1]\n" +
		"  To see the rows and the ways out: aergo conflicts. To give up now: aergo merge --abort\n" +
		`  To correct it: aergo sql "UPDATE item SET note = 'No. Never, ever.', price = 1 WHERE id = 1", then merge.`
	const wrapped = "✗ AG0752 nothing was merged, because work would be lost: the merge has 1 open\n  conflict, item[1]\n" +
		"  To see the rows and the ways out: aergo conflicts. To give up now:\n  aergo merge --abort\n" +
		"  To correct it:\n" + `  aergo sql "UPDATE item SET note = 'No. Never, ever.', price = 1 WHERE id = 1",` + "\n  then merge."

	for isTerminal, want := range map[bool]string{false: text, true: wrapped} {
		p := Printer{ErrTerminal: isTerminal}
		if got := p.WrapError(text); got != want {
			t.Errorf("terminal %v: got\n%s\nwant\n%s", isTerminal, got, want)
		}
	}
}
