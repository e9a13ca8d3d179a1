package hosting

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Copies is a folder with the newest directory that a person has seen of each ledger and organisation, in a file named after its id. From
// these, a host that was restored from a backup gets back the removals and the members that it lacks.
type Copies string

// get returns the file of a directory, or nil. id is in hex.
func (dir Copies) get(id string) ([]byte, error) {
	if dir == "" || id == "" {
		return nil, nil
	}
	data, err := atomicfile.Read(filepath.Join(string(dir), id))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fault.MarkOS(fmt.Errorf("reading your copy of a directory: %w", err))
	}
	return data, nil
}

// put keeps a directory as the host has sent it.
func (dir Copies) put(d *Directory) error {
	kept, err := dir.get(d.Ledger().String())
	if err != nil || dir == "" || bytes.Equal(kept, d.file) {
		return err
	}
	if err := os.MkdirAll(string(dir), 0o700); err != nil {
		return fault.MarkOS(fmt.Errorf("keeping a copy of the directory of %s: %w", d.Place, err))
	}
	if err := atomicfile.Replace(filepath.Join(string(dir), d.Ledger().String()), d.file, 0o600); err != nil {
		return fault.MarkOS(fmt.Errorf("keeping a copy of the directory of %s: %w", d.Place, err))
	}
	return nil
}

// CopyOrg updates the copy of an organisation's directory, if the client has one and may still read the directory.
func (c *Client) CopyOrg(ctx context.Context, owner string) error {
	if _, isKnown := c.Known.Seen[OrgOf(owner)]; !isKnown {
		return nil
	}
	_, err := c.memberOf(ctx, owner)
	return err
}

// compare reads a directory, and gives the host back what it lacks of the client's copy, and of the file of a clone unless that is nil.
// The loss is nil if the host has all of both afterwards.
func (c *Client) compare(ctx context.Context, place string, id objectstore.Hash, cloned []byte) (*Directory, *Loss, error) {
	d, err := c.readAsMember(ctx, place, id)
	if err != nil {
		return nil, nil, err
	}
	isHosted, err := d.Hosted()
	if err != nil || !isHosted {
		return d, nil, err
	}
	kept, err := c.Copies.get(d.Ledger().String())
	if err != nil {
		return nil, nil, err
	}

	var lost []*Directory
	for _, file := range [][]byte{kept, cloned} {
		if file == nil || d.hasAllOf(file) {
			continue
		}
		seen, err := c.decode(place, file)
		if err != nil {
			return nil, nil, fault.New(fault.FileAccess, "Delete the file "+filepath.Join(string(c.Copies), d.Ledger().String()), "your copy of the directory of %s is damaged: %v", place, err)
		}
		if d, err = c.catchUp(ctx, d, seen); err != nil {
			return nil, nil, err
		}
		if !d.hasAllOf(file) {
			lost = append(lost, seen)
		}
	}

	loss, err := c.lossOf(d, lost)
	if err != nil || loss != nil {
		return d, loss, err
	}
	return d, nil, c.Copies.put(d)
}

// readAsMember is read, but if the host denies access, it first gets the copy that shows the client as a member.
func (c *Client) readAsMember(ctx context.Context, place string, id objectstore.Hash) (*Directory, error) {
	d, denied := c.read(ctx, place, id)
	if !fault.Is(denied, fault.PermissionDenied) || c.Known == nil {
		return d, denied
	}
	kept, err := c.Copies.get(c.Known.Seen[place].Ledger)
	if err != nil {
		return nil, err
	}
	if kept == nil {
		return nil, denied
	}

	isTaken, err := c.GiveBackMembership(ctx, place, kept)
	if err != nil {
		return nil, err
	}
	if !isTaken {
		return nil, denied
	}
	return c.read(ctx, place, id)
}

// GiveBackMembership sends the file of a directory to a host that denies the client access. It reports whether the host lacked blocks of
// it, and has taken them.
func (c *Client) GiveBackMembership(ctx context.Context, place string, file []byte) (bool, error) {
	isTaken, err := c.giveBack(ctx, file)
	if err == nil && !isTaken {
		isTaken, err = c.giveBackUntilJoining(ctx, file)
	}
	if isTaken {
		c.recovered("The host had lost your membership of %s, and has it back.", displayName(place))
	}
	return isTaken, err
}

// giveBackUntilJoining is giveBack for the blocks up to the one that has made the client a member. A host takes a later tag or protection
// only together with the branches, and it takes those only from a member.
func (c *Client) giveBackUntilJoining(ctx context.Context, data []byte) (bool, error) {
	file, err := dd.DecodeDirectoryFile(data)
	if err != nil {
		return false, err
	}
	var states []dd.State
	if _, err := dd.DirectoryOf(file.Genesis, file.Directory, func(s dd.State) { states = append(states, s) }); err != nil {
		return false, err
	}
	key, err := keys.PublicKey(c.Key)
	if err != nil {
		return false, err
	}

	length := len(states)
	for i, state := range slices.Backward(states) {
		isMember, err := IsMemberKey(state, key)
		if err != nil {
			return false, err
		}
		if !isMember {
			break
		}
		length = i + 1
	}
	if length == len(states) {
		return false, nil
	}

	file.Directory, file.Other = file.Directory[:length], nil
	beginning, err := wire.Marshal(file)
	if err != nil {
		return false, err
	}
	return c.giveBack(ctx, beginning)
}

// IsMemberKey reports whether a public key signs for a member.
func IsMemberKey(state dd.State, key []byte) (bool, error) {
	account, isPresent, err := SignsFor(state, key)
	if err != nil || !isPresent {
		return false, err
	}
	return state.IsMember(account)
}

// giveBack reports whether the host has taken blocks of a directory. A refusal is no error, because the loss can still be repeated.
func (c *Client) giveBack(ctx context.Context, file []byte) (bool, error) {
	isTaken, err := OpGiveBack.Do(ctx, c, file)
	if isPassing(err) || ctx.Err() != nil {
		return false, err
	}
	return isTaken, nil
}

// catchUp gives the host a directory that continues its own, and returns what the host has then.
func (c *Client) catchUp(ctx context.Context, d, seen *Directory) (*Directory, error) {
	if !seen.hasAllOf(d.file) {
		return d, nil
	}
	isTaken, err := c.giveBack(ctx, seen.file)
	if err != nil {
		return nil, err
	}
	if isTaken {
		entries, err := seen.entriesMissingIn(d)
		if err != nil {
			return nil, err
		}
		c.recovered("The host had lost these changes of %s, and has them back:", displayName(d.Place))
		for _, e := range entries {
			text, err := seen.describe(e)
			if err != nil {
				return nil, err
			}
			c.recovered("  %s", text)
		}
	}
	return c.read(ctx, d.Place, d.Ledger()) // also if another command was quicker
}

func (c *Client) recovered(format string, args ...any) {
	c.Recovered = append(c.Recovered, fmt.Sprintf(format, args...))
}

// hasAllOf reports whether the directory has the last block in the file of a directory.
func (d *Directory) hasAllOf(data []byte) bool {
	file, err := dd.DecodeDirectoryFile(data)
	if err != nil {
		return false
	}
	last := file.Directory[len(file.Directory)-1]
	return d.hasBlock(objectstore.Sum(objectstore.KindDirectoryBlock, last.Data).String())
}

// entriesMissingIn returns the changes in those blocks that another directory lacks, oldest first.
func (d *Directory) entriesMissingIn(other *Directory) ([]dd.Entry, error) {
	var all []dd.Entry
	for _, b := range d.blocks {
		if other.hasBlock(b.ID.String()) {
			break
		}
		entries, err := dd.OperationsOf(b)
		if err != nil {
			return nil, err
		}
		all = append(entries, all...)
	}
	return all, nil
}

// called returns the name of an account for a message, or else the account itself.
func (d *Directory) called(account objectstore.Account) string {
	name, isNamed, err := d.NameOf(account)
	if err != nil || !isNamed {
		return string(account)
	}
	return name
}

// describe words a change of the directory. It explains the grant and the new keys that belong to the removal of somebody who owns contracts.
func (d *Directory) describe(e dd.Entry) (string, error) {
	text := e.Text(d.called)
	var account objectstore.Account
	switch change := e.Change.(type) {
	case dd.Grant:
		account = change.Account
	case dd.SetKeys:
		account = change.Account
	default:
		return text, nil
	}
	isHeld, err := d.IsHeldByTeam(account)
	if isHeld {
		text += " (only the team's admins sign for this account now)"
	}
	return text, err
}
