package hosting

import (
	"context"
	"crypto"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Client is one person at one host.
type Client struct {
	Send Transport
	Key  crypto.Signer
	// Known is what the person remembers of the host, and the client adds to it. If it is nil, the client believes the host, as its pages must.
	Known *Known
	// Copies has the directories that the person has seen. If it is empty, the client keeps none.
	Copies Copies
	// Recovered says in sentences what the client has given back to a host that was restored, or has repeated there.
	Recovered []string
	// Seed is random for each command. With the same seed and time, a method asks for the same signatures again, so a browser can supply them
	// one request at a time.
	Seed [32]byte
	Now  time.Time
	// Single says that the server has one ledger, and is no host.
	Single bool
	// Skipped are the ledgers that the client's methods have left out, so that one damaged ledger does not block an organisation.
	Skipped []SkippedLedger
}

// SkippedLedger is a ledger that a method has left out.
type SkippedLedger struct {
	Place string
	Why   error
}

// SkippedError is the error of a method that takes access away, if it has left out ledgers.
func (c *Client) SkippedError() (all error) {
	for _, l := range c.Skipped {
		all = errors.Join(all, fmt.Errorf("%s was skipped, so access to it may remain: %w", l.Place, l.Why))
	}
	return all
}

// random returns random bytes for a purpose.
func (c *Client) random(purpose ...any) [32]byte {
	return sha256.Sum256(fmt.Appendln(c.Seed[:], purpose...))
}

// Known is what a person remembers of a host.
type Known struct {
	URL    string         `json:"url"`
	Server string         `json:"server,omitempty"` // pin of its certificate
	Home   string         `json:"home,omitempty"`   // the first organisation that the person has joined
	Name   string         `json:"name,omitempty"`   // of the person there
	Seen   map[string]Pin `json:"seen,omitempty"`   // by place

	Retired  []string  `json:"retired,omitempty"`  // see retire
	Settings []Setting `json:"settings,omitempty"` // those that the person has made
}

// Pin identifies a ledger. For an organisation it also has the newest directory block that was seen, so that the host cannot undo a removal.
type Pin struct {
	Ledger    string `json:"ledger"`
	Directory string `json:"directory,omitempty"`
}

// Remember notes which ledger is at a place. k may be nil.
func (k *Known) Remember(place string, p Pin) {
	if k == nil {
		return
	}
	if k.Seen == nil {
		k.Seen = map[string]Pin{}
	}
	k.Seen[place] = p
}

// Directory is the verified directory of a hosted ledger, with the changes that the client has signed but not sent.
type Directory struct {
	dd.State // after these changes
	Place    string
	Me       objectstore.Account // for which the client's key signs

	c      *Client
	file   []byte     // as the host has sent it
	blocks []dd.Block // the newest first
	sent   dd.State   // before the changes
	signed []dd.SignedOperation
}

// Directory reads and verifies the directory of a ledger. Unless id is zero, the ledger must have it. If the host has lost changes that the
// client has seen, it gets them back. If that is not possible and the client could repeat them, Directory fails; see [Client.Losses].
func (c *Client) Directory(ctx context.Context, place string, id objectstore.Hash) (*Directory, error) {
	d, loss, err := c.compare(ctx, place, id, nil)
	if err != nil || loss == nil {
		return d, err
	}
	if loss.needsClient() {
		return nil, loss.refusal()
	}
	if loss.isPinned { // Org refuses it
		return d, nil
	}
	return d, c.Copies.put(d)
}

// read is Directory without a comparison with what the client has seen.
func (c *Client) read(ctx context.Context, place string, id objectstore.Hash) (*Directory, error) {
	data, err := OpDirectory.Do(ctx, c, place)
	if err != nil {
		return nil, err
	}
	d, err := c.decode(place, data)
	if err == nil && !id.IsZero() && d.Ledger() != id {
		err = fmt.Errorf("it belongs to ledger %s, not %s", d.Ledger().Short(), id.Short())
	}
	if err != nil {
		return nil, fault.New(fault.VerificationFailed, "Nothing was signed. Do not trust this host.", "the directory of %s is not valid: %v", place, err)
	}
	d.Me, _, err = d.Signer(nil, c.Key)
	return d, err
}

// decode verifies the file of a directory.
func (c *Client) decode(place string, data []byte) (*Directory, error) {
	file, err := dd.DecodeDirectoryFile(data)
	if err != nil {
		return nil, err
	}
	d := &Directory{Place: place, c: c, file: data}
	d.State, err = dd.DirectoryOf(file.Genesis, file.Directory, func(s dd.State) { d.blocks = append(d.blocks, s.Block()) })
	slices.Reverse(d.blocks)
	d.sent = d.State
	return d, err
}

// hasBlock reports whether the directory has a block, whose id is given in hex.
func (d *Directory) hasBlock(id string) bool {
	return slices.ContainsFunc(d.blocks, func(b dd.Block) bool { return b.ID.String() == id })
}

// sign adds changes with a message. It leaves out those that would change nothing.
func (d *Directory) sign(message string, list ...dd.Change) error {
	now := d.c.Now.UnixMilli()
	for _, change := range list {
		salt := d.c.random("operation", d.Root())
		op, err := dd.ProposeWithMessage(d.State, change, message, now, salt, nil, d.c.Key)
		if fault.Is(err, fault.NoChange) {
			continue
		}
		if err != nil {
			return err
		}
		if d.State, err = d.With(op, now); err != nil {
			return err
		}
		d.signed = append(d.signed, op)
	}
	return nil
}

// blockOperations is how many changes are sent for one directory block. So many of the largest descriptors fit.
const blockOperations = 64

// send is apply, after which the client remembers the new state.
func (d *Directory) send(ctx context.Context) error {
	before := d.sent.Root()
	if err := d.apply(ctx); err != nil {
		return err
	}
	if d.Root() == before {
		return nil
	}
	return d.c.remember(ctx, d.Place)
}

// apply lets the host apply the signed changes, together with those that they need for the keys of the team's accounts.
func (d *Directory) apply(ctx context.Context) error {
	if err := d.followAdmins(); err != nil {
		return err
	}
	for part := range slices.Chunk(d.signed, blockOperations) {
		if _, err := OpApply.Do(ctx, d.c, Changes{d.Place, part}); err != nil {
			return err
		}
	}
	d.sent, d.signed = d.State, nil
	return nil
}

// remember reads a directory that the client has changed, so that it knows the new block, unless the client has left.
func (c *Client) remember(ctx context.Context, place string) error {
	if IsOrg(place) {
		_, err := c.memberOf(ctx, OwnerOf(place))
		return err
	}
	if c.Copies == "" {
		return nil
	}
	_, err := c.Directory(ctx, place, objectstore.Hash{})
	isUnreadable := fault.Is(err, fault.PermissionDenied) || fault.Is(err, fault.Restricted) || fault.Is(err, fault.TooManyRequests)
	if isUnreadable { // the change has taken effect all the same
		return nil
	}
	return err
}

// mayAdminister fails unless the client is an admin of the whole ledger.
func (d *Directory) mayAdminister() error {
	err := dd.Decide(d.State, dd.Question{Account: d.Me, Right: dd.RightAdmin, Name: "*"})
	if fault.Is(err, fault.PermissionDenied) {
		return NotAdmin(d.Place)
	}
	return err
}

// NotAdmin is the error for a member of a ledger or organisation who does what only its admins may.
func NotAdmin(place string) error {
	return fault.New(fault.PermissionDenied, "Ask one of its admins to do this.", "you are not an admin of %s", displayName(place))
}

// rolesOf returns the roles of an account.
func (d *Directory) rolesOf(account objectstore.Account) ([]dd.RoleRecord, error) {
	all, err := d.Roles()
	return slices.DeleteFunc(slices.Clone(all), func(r dd.RoleRecord) bool { return r.Account != account }), err
}

// Log yields the blocks of the directory, the newest first.
func (d *Directory) Log() iter.Seq2[dd.Block, error] {
	return func(yield func(dd.Block, error) bool) {
		for _, b := range d.blocks {
			if !yield(b, nil) {
				return
			}
		}
	}
}

// each runs fn on the directories of the listed ledgers in which the client has a role. It goes on after an error, and returns all errors.
// A ledger that the host cannot show is added to Skipped instead.
func (c *Client) each(ctx context.Context, list []Ledger, fn func(*Directory) error) (failed error) {
	for _, l := range list {
		if !l.Member {
			continue
		}
		var d *Directory
		var err error
		if IsOrg(l.Place) {
			d, err = c.Org(ctx, OwnerOf(l.Place))
		} else {
			d, err = c.Directory(ctx, l.Place, objectstore.Hash{})
		}
		isSkippable := !IsOrg(l.Place) || fault.Is(err, fault.LocalFailure) // an organisation only if the host cannot read it
		if err != nil && isSkippable && !isPassing(err) {
			c.Skipped = append(c.Skipped, SkippedLedger{l.Place, err})
			continue
		}
		if err == nil {
			err = fn(d)
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", displayName(l.Place), err))
		}
	}
	return failed
}

// isPassing reports whether an error says nothing about the ledger that was asked for.
func isPassing(err error) bool {
	return fault.Is(err, fault.Unreachable) || fault.Is(err, fault.TooManyRequests) || fault.IsLocalFailure(err)
}
