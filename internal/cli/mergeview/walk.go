package mergeview

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Walk shows each conflict and asks what to take. The user can go back, and can stop with
// q. It returns the choices made so far.
func (p View) Walk(terminal io.Reader, into string, list []repo.Conflict) ([]request.Choice, error) {
	open := slices.DeleteFunc(slices.Clone(list), func(c repo.Conflict) bool { return !c.Open() })
	chosen := make([]*request.Choice, len(open))
	in := bufio.NewReader(terminal)
	for i := 0; i < len(open); {
		p.showConflict(open[i], chosen[i], i+1, len(open))
		values := "=VALUE, [n]ull, "
		if open[i].Column == "" {
			values = ""
		}
		if open[i].CanKeepBoth() {
			values += "[k]eep both, "
		}
		fmt.Fprint(p.Err, "[o]urs, [t]heirs, "+values+"[s]kip, [b]ack, [q]uit: ")
		var line string
		err := notify.Await(p.Ctx, func() (err error) { line, err = in.ReadString('\n'); return err }, func() {})
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("reading the answer: %w", err)
		}
		path := jsonview.ConflictPath(open[i])
		choice, err2 := request.ParsePath(path)
		if err2 != nil {
			return nil, err2
		}
		switch answer := strings.TrimSpace(line); {
		case answer == "o", answer == "ours":
			choice.Take, choice.GiveUp = merge.Ours, true // showConflict has shown what is discarded
			chosen[i] = &choice
			i++
		case answer == "t", answer == "theirs":
			choice.Take, choice.GiveUp = merge.Theirs, true
			chosen[i] = &choice
			i++
		case (answer == "k" || answer == "both") && open[i].CanKeepBoth():
			choice.Take = merge.Both
			chosen[i] = &choice
			i++
		case (strings.HasPrefix(answer, "=") || answer == "n" || answer == "null") && open[i].Column != "":
			var value *string // none: NULL
			if rest, is := strings.CutPrefix(answer, "="); is {
				rest = strings.TrimSpace(rest)
				value = &rest
			}
			set, err := mergechoice.Set(p.Ledger, into, path, value)
			if text, isUnread := set.Value.(mergechoice.Text); isUnread {
				set, _, err = open[i].Choose(merge.Value, text)
			}
			if err != nil {
				p.Aside("%v", err)
				continue
			}
			chosen[i] = &set
			i++
		case answer == "s", answer == "skip":
			chosen[i] = nil
			i++
		case answer == "b", answer == "back":
			i = max(0, i-1)
		case answer == "q", answer == "quit", err != nil:
			i = len(open)
		}
	}
	var choices []request.Choice
	for _, c := range chosen {
		if c != nil {
			choices = append(choices, *c)
		}
	}
	return choices, nil
}

// showConflict prints one conflict on several lines.
func (p View) showConflict(c repo.Conflict, chosen *request.Choice, n, of int) {
	heading := []string{fmt.Sprintf("%d/%d", n, of), human.Clean(Path(c)), c.Kind}
	if c.Rule != "" {
		heading = append(heading, "(MERGE RULE "+c.Rule+")")
	}
	p.stack("", heading, c, p.sidesOf(c))
	if c.Sum() {
		p.Say("  Taking one side discards the change of the other side: %s. To keep both: aergo merge SRC --automatic", SumText(c))
	}
	if chosen != nil {
		what := chosen.Take.String()
		if chosen.Take == merge.Value {
			what += " " + human.ShortCell(chosen.Value)
		}
		p.Say("  chosen: %s", what)
	}
	_ = p.Out.Flush()
}
