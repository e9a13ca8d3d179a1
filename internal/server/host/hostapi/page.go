package hostapi

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"io"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The pages of a host do what the commands do, with the same code. The browser's keys never leave it, so the host runs the action until it needs
// signatures, asks for them, and runs it again. The browser trusts the host in this as much as it trusts the host's scripts.

const opPage hosting.Operation[pageAction, pageResult] = "page"

// pageAction is a form of a page.
type pageAction struct {
	Action string  `json:"action"`
	Place  string  `json:"place"` // or an owner
	Name   string  `json:"name"`
	Role   dd.Role `json:"role"`
	Same   string  `json:"same"`  // a checkbox: the invitation is for the person who has had the name
	Other  []byte  `json:"other"` // a second public key: the one-time key, or that of the browser if the one-time key asks

	Seed       []byte      `json:"seed"`
	Time       int64       `json:"time"`
	Signatures []signature `json:"signatures"`
}

type signature struct {
	Key     []byte `json:"key"`
	Message []byte `json:"message"`
	Bytes   []byte `json:"bytes,omitempty"`
}

// pageResult either asks for signatures, or says what has happened.
type pageResult struct {
	Sign []signature `json:"sign,omitempty"`
	Text string      `json:"text,omitempty"`
	Link string      `json:"link,omitempty"` // the path of an invitation, which lacks its secret
	Go   string      `json:"go,omitempty"`   // the path of the next page

	AdminOf []string `json:"adminOf,omitempty"` // the places where the key that has joined may have to sign for the team

	Devices       []hosting.Device `json:"devices,omitempty"`
	NeedsRecovery bool             `json:"needsRecovery,omitempty"` // the person has only one key
}

// browserKey is a key of the browser, with the signatures that it has sent.
type browserKey struct {
	public ed25519.PublicKey
	has    []signature
	wanted *[]signature
}

func (k browserKey) Public() crypto.PublicKey { return k.public }

func (k browserKey) Sign(_ io.Reader, message []byte, _ crypto.SignerOpts) ([]byte, error) {
	for _, s := range k.has {
		if bytes.Equal(s.Key, k.public) && bytes.Equal(s.Message, message) {
			return s.Bytes, nil
		}
	}
	*k.wanted = append(*k.wanted, signature{Key: k.public, Message: message})
	return nil, hosting.ErrUnsigned
}

func (c caller) page(a pageAction) (pageResult, error) {
	if len(c.key) != ed25519.PublicKeySize || len(a.Other) != ed25519.PublicKeySize || len(a.Seed) != sha256.Size {
		return pageResult{}, fault.New(fault.InvalidArgument, "Load the page again.", "the form has no keys")
	}
	var wanted []signature
	own, other := browserKey{c.key, a.Signatures, &wanted}, browserKey{a.Other, a.Signatures, &wanted}
	result, err := c.actInOrder(c.client(own, [32]byte(a.Seed), time.UnixMilli(a.Time)), a, other)
	if len(wanted) > 0 {
		return pageResult{Sign: wanted}, nil
	}
	return result, err
}

// client returns a client that runs in the server.
func (c caller) client(key crypto.Signer, seed [32]byte, now time.Time) *hosting.Client {
	send := func(_ context.Context, _ crypto.Signer, operation string, request []byte) ([]byte, error) {
		return c.run(operation, request) // always as the caller, who has proven only one key
	}
	return &hosting.Client{Send: send, Key: key, Seed: seed, Now: now, Single: c.host == nil}
}

// actInOrder is act, with the lease that an action needs if it changes rights.
func (c caller) actInOrder(client *hosting.Client, a pageAction, other crypto.Signer) (result pageResult, err error) {
	act := func() (err error) {
		result, err = c.act(client, a, other)
		return err
	}
	switch a.Action {
	case "invite", "remove", "follow-admins":
		err = client.Exclusively(c.ctx, hosting.OwnerOf(a.Place), act)
	case "device", "add-device", "remove-device":
		err = client.Exclusively(c.ctx, "", act)
	default:
		err = act()
	}
	return result, err
}

func (c caller) act(client *hosting.Client, a pageAction, other crypto.Signer) (pageResult, error) {
	switch a.Action {
	case "invite":
		return c.inviteByPage(client, a, other)
	case "look", "join":
		return c.joinByPage(client, a, other)
	case "follow-admins": // after joining, when the caller is the browser's own key
		return pageResult{}, client.FollowAdmins(c.ctx, a.Place)
	case "device":
		owner, err := client.InviteDevice(c.ctx, other)
		return pageResult{Text: "Open this link on your other device. It is valid once, for an hour:", Link: escaped(hosting.JoinPath + owner)}, err
	case "devices":
		devices, err1 := client.Devices(c.ctx)
		home, err2 := c.home()
		return pageResult{Devices: devices, Go: home}, cmp.Or(err1, err2)
	case "add-device": // a browser adds a recovery file, or the reverse
		home, err := c.home()
		if err != nil {
			return pageResult{}, err
		}
		return pageResult{Go: home}, client.AddDevice(c.ctx, other)
	case "remove-device":
		if server, is := c.ledgers.(single); is {
			if err := server.checkRemovable(a.Name); err != nil {
				return pageResult{}, err
			}
		}
		_, err := client.RemoveDevice(c.ctx, a.Name)
		return pageResult{}, err
	}
	if c.host == nil {
		return pageResult{}, fault.New(fault.NotHosted, "Load the page again.", "a server with one ledger has no action %q", a.Action)
	}
	return c.actOnHost(client, a)
}

func escaped(path string) string { return (&url.URL{Path: path}).EscapedPath() }

func (c caller) actOnHost(client *hosting.Client, a pageAction) (pageResult, error) {
	owner := hosting.OwnerOf(a.Place)
	switch a.Action {
	case "plan":
		return c.planLedger(client, owner+"/"+a.Name)
	case "create":
		_, err := client.Create(c.ctx, owner+"/"+a.Name)
		return pageResult{Go: "/" + owner + "/" + a.Name + "/"}, err
	case "rename":
		return pageResult{Go: "/"}, c.rename(hosting.Named{Place: a.Place, Name: a.Name})
	case "archive", "unarchive":
		return pageResult{Go: "/"}, c.archive(a.Place, a.Action == "archive")
	case "delete":
		if a.Name != a.Place {
			return pageResult{}, fault.New(fault.ConfirmationNeeded, "", "to delete the ledger, type %s", a.Place)
		}
		if c.host.KeepDays() == 0 { // the page has said that the deletion is final
			return pageResult{Go: "/"}, c.purge(a.Place)
		}
		_, err := c.delete(a.Place)
		return pageResult{Go: "/"}, err
	case "restore":
		return pageResult{Go: "/"}, c.restore(a.Place)
	case "remove":
		done, err := client.Remove(c.ctx, owner, a.Name, func(hosting.Consequences) error { return nil }) // the page has asked
		text := strings.Join(hosting.Summary(a.Name, done), " ")
		if f := fault.Public(err); f != nil {
			err = fault.New(f.ID, f.Next+" "+text, "%v", err)
		}
		return pageResult{Text: text}, err
	}
	return pageResult{}, fault.New(fault.InvalidArgument, "Load the page again.", "the host has no action %q", a.Action)
}

func (c caller) inviteByPage(client *hosting.Client, a pageAction, once crypto.Signer) (pageResult, error) {
	d, err := client.Directory(c.ctx, a.Place, objectstore.Hash{})
	if err != nil {
		return pageResult{}, err
	}
	who := hosting.Invited{Name: a.Name, Role: a.Role, Expires: client.Now.Add(hosting.DefaultLife)}
	link := pageResult{Text: "Send this link to " + a.Name + ". It is valid once, for seven days:", Link: escaped(hosting.JoinPath + hosting.OwnerOf(a.Place))}
	if a.Same != "" {
		link.Text = "The link gives back the account of " + a.Name + ", with its rows, history and remaining roles. " + link.Text
		if _, err := client.InviteAgain(c.ctx, d, who, once); err != nil {
			return pageResult{}, err
		}
		for _, skipped := range client.Skipped {
			link.Text = fmt.Sprintf("The earlier devices may still sign in %s, where one of its admins must repeat this. %s", skipped.Place, link.Text)
		}
		return link, nil
	}

	linked, err := client.Invite(c.ctx, d, who, once)
	if !linked {
		return pageResult{Text: fmt.Sprintf("%s is known here already, is now %s, and keeps any other role.", a.Name, a.Role)}, err
	}
	return link, err
}

// joinByPage describes or uses an invitation. Here the caller is the one-time key.
func (c caller) joinByPage(client *hosting.Client, a pageAction, browser crypto.Signer) (pageResult, error) {
	once := client.Key
	client.Key = browser
	i, err := client.Invitation(c.ctx, a.Place, once)
	if err != nil || a.Action == "look" {
		return pageResult{Text: i.Describe()}, err
	}
	_, err = client.Join(c.ctx, i, once, a.Name)
	next := i.Ledger()
	if c.host == nil {
		next = i.Owner
	}
	return pageResult{Go: escaped(path.Join("/", next)), AdminOf: i.AdminPlaces()}, err
}
