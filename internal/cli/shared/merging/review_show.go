package merging

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
	"github.com/aergo-git/aergo-git/repo"
)

// List prints the open merge requests, or all.
func (e Reviewer) List(all bool) error {
	book, err := e.Book(true)
	if err != nil {
		return err
	}
	list, err := book.List(e.Ctx)
	if err != nil {
		return err
	}
	list = slices.DeleteFunc(list, func(q mergerequest.Request) bool { return !all && !q.IsOpen() })
	e.Columns(slicesx.Map(list, func(q mergerequest.Request) []string {
		return []string{strconv.FormatInt(q.Number, 10), q.State, human.Clean(q.Title), e.branches(q)}
	}))
	if len(list) == 0 {
		e.Say("No merge request is open.")
		e.app.Next("on a branch with changes: aergo request open --title TEXT")
	}
	return e.app.Document(append([]mergerequest.Request{}, list...))
}

func (e Reviewer) branches(q mergerequest.Request) string {
	return fmt.Sprintf("%s into %s, by %s", human.Clean(q.From), cmp.Or(q.Into, "another branch"), e.Who(q.Author))
}

// Show prints a merge request with its discussion and with what its merge would do or has done.
func (e Reviewer) Show(number int64) error {
	book, err := e.Book(true)
	if err != nil {
		return err
	}
	book.Approvals = e.approvalsOfProducer
	r, err := book.Report(e.Ctx, number, contracttest.Summary)
	if err != nil {
		return err
	}
	if e.JSON {
		return e.app.Document(r)
	}
	e.Say("Merge request %d: %s", r.Number, human.Clean(r.Title))
	e.Say("  %s: %s", r.State, e.branches(r.Request))
	e.SayMessage("", r.Description)
	e.Say("")
	for _, entry := range r.Entries {
		e.entry(r, entry)
	}
	if r.IsOpen() {
		e.Say("")
		if err := e.noteUnshared(r.Request); err != nil {
			return err
		}
		return e.review(r)
	}
	if r.Outcome != nil {
		e.Say("")
		e.outcome(r)
	}
	return nil
}

// noteUnshared says if the user has edits on the branch of a request that are not part of it.
func (e Reviewer) noteUnshared(q mergerequest.Request) error {
	book, err := mergerequest.Open(e.Repo)
	if err != nil {
		return err
	}
	hasMore, err := book.HasUnsharedEdits(q)
	if hasMore {
		e.Warn("Your branch %s has edits that are not pushed, so merge request %d lacks them. To add them: aergo push origin %s",
			human.Clean(q.From), q.Number, human.ShellWord(q.From))
	}
	return err
}

func (e Reviewer) entry(r mergerequest.Report, entry mergerequest.Entry) {
	about := ""
	if entry.Row != "" {
		about = " on " + human.Clean(entry.Row)
	} else if entry.Source != "" {
		about = " at block " + entry.Source[:7]
	}
	e.Say("%s  %s %s%s", e.Date(entry.Time), e.Who(r.Actor(entry)), entry.Kind.Verb(), about)
	if entry.HasOwnText() {
		e.SayMessage("", entry.Text)
	}
}

func (e Reviewer) review(r mergerequest.Report) error {
	if r.Problem != nil {
		e.Say("%s It cannot be merged now: %s", e.Paint("31", "✗"), human.CleanLines(r.Problem.What))
		e.SayMessage("", r.Problem.Next)
		return nil
	}
	for _, c := range r.Contracts {
		e.Say("%s", strings.TrimRight(human.CleanLines(c.Diff), "\n"))
	}
	if len(r.Review.Lapsed) > 0 {
		e.Say("%s no longer counts: the key or role has changed, or the server has lost it.", e.ApprovalOf(r.Review.Lapsed))
	}
	if objectors := r.Reviewers(mergerequest.ChangesRequested); len(objectors) > 0 {
		e.Say("Changes are requested by %s.", e.Approvers(objectors))
	}
	e.Approval = fmt.Sprintf("aergo request approve %d", r.Number)
	if err := e.Preview(r.Review.Preview, r.Source[:7], repo.MergeOptions{Into: r.Into}); err != nil {
		return err
	}
	for _, t := range r.Tests {
		e.Say("Tests in %s: %d passed, %d failed.", t.File, t.Passed, len(t.Failures))
		for _, f := range t.Failures {
			e.Say("  %s %s", e.Paint("31", "✗"), human.Clean(f))
		}
	}
	if r.Waiting != nil {
		e.Say("%s It cannot be merged yet: %s", e.Paint("31", "✗"), human.CleanLines(r.Waiting.What))
		e.Say("  %s", human.CleanLines(r.Waiting.Next))
	}
	e.Next("aergo request comment|approve|changes|merge|reject %d", r.Number)
	return nil
}
