package replicate

import (
	"bytes"
	"errors"
	"regexp"
	"strconv"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// Only the producer of a branch can sign the tag of a head for Git (docs/formats/git.md). Each replica keeps the newest such tag,
// and passes it on with the head statement. A replica checks the signature; whoever shows the tag to Git checks the text.

// refGitTag, followed by the id of a branch, is the ref with its tag.
const refGitTag = "git-tag/"

// maxGitTag is the size of the largest tag, in bytes.
const maxGitTag = 16 << 10

// signedTag matches a tag: the signed text, the time in it in seconds since 1970, and the signature.
var signedTag = regexp.MustCompile(`(?s)^(object .*?\ntagger [^\n]* (\d{1,15}) \+0000\n.*\n)(-----BEGIN SSH SIGNATURE-----\n[A-Za-z0-9+/=\n]*-----END SSH SIGNATURE-----\n)$`)

func gitTag(l *ledger.Ledger, id branch.ID) ([]byte, error) {
	tag, err := l.Store().Ref(refGitTag + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	return tag, err
}

// KeepGitTag stores the signed Git tag of a branch's head, so that it goes to other replicas with the head statement. It ignores a
// tag that is older than the stored one, or that no key of the newest head statement has signed.
func (s Server) KeepGitTag(id branch.ID, tag []byte) error {
	if s.ledger.Store().Writable() != nil {
		return nil // the tag is still good for Git
	}
	return s.pipeline.Update(func(b objectstore.Batch) error { return keepGitTag(s.ledger, b, id, tag) })
}

// receiveGitTag stores the tag that came with a head.
func (in *receiver) receiveGitTag(h sync.Head) error {
	if len(h.GitTag) == 0 {
		return nil
	}
	return in.db.Update(func(b objectstore.Batch) error {
		return keepGitTag(in.ledger, b, objectstore.Sum(objectstore.KindBranch, h.Descriptor), h.GitTag)
	})
}

func keepGitTag(l *ledger.Ledger, b objectstore.Batch, id branch.ID, tag []byte) error {
	was, err := gitTag(l, id)
	if err != nil || len(tag) > maxGitTag || bytes.Equal(was, tag) {
		return err
	}
	parts := signedTag.FindSubmatch(tag)
	if parts == nil || timeOfTag(parts) < timeOfTag(signedTag.FindSubmatch(was)) {
		return nil
	}
	_, data, err := l.DD().LatestStatement(id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if sign.CheckText(parts[3], sign.GitNamespace, parts[1], data) != nil {
		return nil
	}
	return b.SetRef(refGitTag+id.String(), was, tag)
}

// timeOfTag returns the time in a match of signedTag, or 0 without a match.
func timeOfTag(parts [][]byte) (seconds int64) {
	if parts != nil {
		seconds, _ = strconv.ParseInt(string(parts[2]), 10, 64) // 15 digits always fit
	}
	return seconds
}
