package command

import (
	"cmp"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/output/changelog"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// countedAncestor matches a revision such as main~ or HEAD~12. Nobody counts a hundred lines of a log.
var countedAncestor = lazyregexp.New(`^([^~^]*)(?:~([0-9]{0,2})|\^)$`)

// warnOfCountedBlocks warns of each revision such as HEAD~2 that is not so many lines down the log. It counts blocks, whereas a line
// has all blocks of an import or a merge.
func (a *Context) warnOfCountedBlocks() error {
	revisions := []string{a.Flags.String("at")}
	if takes := a.Invocation.Command().Completes; takes == cmdline.Revisions || takes == cmdline.RevisionRanges {
		revisions = namedRevisions(a.Flags)
	}

	for _, rev := range revisions {
		isJoined, err := a.countsJoinedBlocks(rev)
		if LocalFailure(err) != nil { // the command reports a revision that names nothing
			return err
		}
		if isJoined {
			a.Note("Warning: %s counts blocks, but aergo log has one line for several of them here. To name a line, use its id.", human.Clean(rev))
		}
	}
	return nil
}

// countsJoinedBlocks reports whether a revision counts back over blocks that share a line of the log.
func (a *Context) countsJoinedBlocks(rev string) (bool, error) {
	parts := countedAncestor().FindStringSubmatch(rev)
	if parts == nil || a.HasWaiting(rev) {
		return false, nil
	}
	steps, err := strconv.Atoi(cmp.Or(parts[2], "1"))
	if err != nil {
		return false, err
	}
	l := a.RealLedger()
	head, err := l.Resolve(parts[1])
	if err != nil {
		return false, err
	}
	reader, err := changelog.NewReader(l, l, changelog.NewCache(), "")
	if err != nil {
		return false, err
	}
	return reader.JoinsAny(head, steps+1)
}
