package workingcopy

import (
	"fmt"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/tool/githistory"
	"github.com/aergo-git/aergo-git/internal/tool/tabletext"
	"github.com/aergo-git/aergo-git/repo"
)

// commitWithHistory commits the versions that Git has of the files, and then the present ones. Past versions get the keys of the present
// files, wherever they have those columns.
func (c tableFiles) commitWithHistory(submit Submit) error {
	history, err := githistory.Read(c.File(), tabletext.IsValidPath)
	if err != nil {
		return err
	}
	present, err := c.apply()
	if err != nil {
		return err
	}
	c.options.Keys = present.Keys

	if history.IsShallow {
		return fault.New(fault.WouldBeIncomplete, "Get all of it first: git fetch --unshallow", "the Git repository is shallow, so it lacks the older versions")
	}
	for _, commit := range history.Commits {
		if err := c.set.ctx.Err(); err != nil {
			return err
		}
		if err := c.commitPast(history, commit, submit); err != nil {
			return fmt.Errorf("in Git commit %.7s: %w", commit.ID, err)
		}
	}

	err = c.Commit(submit, 0)
	c.notes = present.Notes
	return err
}

// commitPast commits the files of a Git commit. One that cannot be read stays as it was.
func (c tableFiles) commitPast(history *githistory.History, commit githistory.Commit, submit Submit) error {
	options := tabletext.Options{Format: c.options.Format, Keys: c.options.Keys}
	options.Skip = func(why error) {
		skipped := fmt.Sprintf("the version in Git commit %.7s of %s is skipped: %v", commit.ID, commit.Date.Format(time.DateOnly), why)
		c.set.SkippedVersions = append(c.set.SkippedVersions, skipped)
	}

	change := tabletext.Change{Removed: commit.Removed, IsFolder: c.Kind == TableFolder}
	for _, f := range commit.Changed {
		data, err := history.Content(f, tabletext.MaxBytes)
		if err != nil {
			options.Skip(err)
			continue
		}
		change.Files = append(change.Files, tabletext.File{Path: f.Path, Data: data})
	}

	release, err := c.set.holdBranch()
	if err != nil {
		return err
	}
	defer release()
	head, isCurrent, err := c.compareWithPresent()
	if err != nil {
		return err
	}
	if !isCurrent {
		return c.overtakenError()
	}

	result, err := tabletext.Apply(c.base, change, options, c.set.r.Ledger().Engine().CompilePlain)
	if hasNoFile := c.base.Source == "" && len(result.Keys) == 0; err != nil || hasNoFile {
		return err
	}
	return c.sign(head, plaindb.Between(c.base, result.Version), nil, func(call repo.Call) (repo.Result, error) {
		call.Message = messageOf(commit)
		return submit(call)
	})
}

// messageOf returns the message of a Git commit, with a note of what Git says about it.
func messageOf(commit githistory.Commit) string {
	const maxAuthor = 200
	note := fmt.Sprintf("From Git, not verified: commit %s by %.*s on %s", commit.ID, maxAuthor, commit.Author, commit.Date.Format(time.RFC3339))
	note = strings.ToValidUTF8(note, "\ufffd")

	text := strings.TrimSpace(strings.ToValidUTF8(commit.Message, "\ufffd"))
	if room := wire.MaxMessage - len(note) - len("…\n\n"); len(text) > room {
		text = strings.ToValidUTF8(text[:room], "") + "…"
	}
	return strings.TrimSpace(text + "\n\n" + note)
}
