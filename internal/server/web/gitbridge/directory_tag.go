package gitbridge

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// A commit has the directory only up to its block. A mirror has the later blocks of the directory in a tag, because git clone fetches tags,
// and no refs other than those and branches.

// directoryTags begins the names of these tags, and the number of the newest block follows. No name in a ledger begins so.
const directoryTags = "_directory/"

// directoryLine begins a line of such a tag that has a block.
const directoryLine = "Directory: "

// newestDirectory returns the newest block of the ledger's directory that the commits of some heads have. It is zero if they have none.
func (g *Projection) newestDirectory(heads []sync.Head) (newest dd.Block, err error) {
	d := g.ledger.DD()
	for _, h := range heads {
		b, err := g.ledger.History().Read(h.Block)
		if err != nil {
			return newest, err
		}
		if b.Ledger != d.Ledger() { // the block belongs to the origin
			continue
		}
		at, err := d.Block(b.Directory)
		if err != nil {
			return newest, err
		}
		if newest.ID.IsZero() || at.Number > newest.Number {
			newest = at
		}
	}
	return newest, nil
}

// directoryTag returns the tag with the blocks that the commits of some heads lack. isNeeded is false if they lack none.
func (g *Projection) directoryTag(ctx context.Context, heads []sync.Head) (f ref, isNeeded bool, err error) {
	has, err := g.newestDirectory(heads)
	if err != nil || has.ID.IsZero() {
		return f, false, err
	}
	first, err := g.ledger.History().AtNumber(heads[0].Block, 0)
	if err != nil {
		return f, false, err
	}
	commit, err := g.Commit(ctx, first) // so git describe does not name the tag
	if err != nil {
		return f, false, err
	}

	var blocks []dd.SealedBlock
	for b, err := range g.ledger.DD().Log() {
		if err != nil {
			return f, false, err
		}
		if b.ID == has.ID {
			break
		}
		sealed, err := g.ledger.DD().Sealed(b.ID)
		if err != nil {
			return f, false, err
		}
		blocks = append(blocks, sealed)
	}
	if len(blocks) == 0 {
		return f, false, nil
	}
	slices.Reverse(blocks)

	name, text, err := g.textOfDirectory(commit, blocks)
	if err != nil {
		return f, false, err
	}
	id, err := g.tag(text)
	return ref{name: "refs/tags/" + name, id: id, commit: commit, block: first}, true, err
}

// textOfDirectory returns the annotated tag with some blocks of the ledger's directory. It fails if the ledger lacks one.
func (g *Projection) textOfDirectory(commit ID, blocks []dd.SealedBlock) (name string, text []byte, err error) {
	message := "Newest blocks of the directory\n\nLedger: " + g.ledger.ID().String()
	var lines strings.Builder
	var newest dd.Block
	for _, sealed := range blocks {
		if newest, err = g.ledger.DD().Block(objectstore.Sum(objectstore.KindDirectoryBlock, sealed.Data)); err != nil {
			return "", nil, err
		}
		data, err := wire.Marshal(sealed)
		if err != nil {
			return "", nil, err
		}
		lines.WriteString("\n" + directoryLine + base64.StdEncoding.EncodeToString(data))
	}
	name = directoryTags + strconv.FormatUint(newest.Number, 10)
	return name, tagText(commit, name, newest.Producer, newest.Time/1000, message+lines.String()), nil
}

// directoryIn reads the ledger's id and the blocks in the message of a directory tag.
func directoryIn(message string) (ledger objectstore.Hash, blocks []dd.SealedBlock, err error) {
	for line := range strings.Lines(message) {
		line = strings.TrimSpace(line)
		if id, isLedger := strings.CutPrefix(line, "Ledger: "); isLedger {
			if ledger, err = objectstore.ParseHash(id); err != nil {
				return ledger, nil, err
			}
		}
		encoded, isBlock := strings.CutPrefix(line, directoryLine)
		if !isBlock {
			continue
		}
		data, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return ledger, nil, err
		}
		var sealed dd.SealedBlock
		if err := wire.Unmarshal(data, &sealed); err != nil {
			return ledger, nil, err
		}
		blocks = append(blocks, sealed)
	}
	if len(blocks) == 0 {
		return ledger, nil, errors.New("it has no block")
	}
	return ledger, blocks, nil
}

// checkDirectoryTag compares a directory tag with the verified ledger. commit is its target.
func (g *Projection) checkDirectoryTag(name string, commit ID, text []byte) error {
	_, blocks, err := directoryIn(string(text))
	if err != nil {
		return err
	}
	expectedName, expected, err := g.textOfDirectory(commit, blocks)
	if err != nil {
		return err
	}
	if name != expectedName || !bytes.Equal(text, expected) {
		return errChangedText
	}
	return nil
}
