package sso

import (
	"cmp"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// backend is an identity provider: it knows users and their groups.
type backend interface {
	// begin tells where the holder of a key logs in.
	begin(ctx context.Context, key []byte, terminal bool) (Step, error)
	// end returns the user who has logged in. It fails with ErrPending if the login is not complete.
	end(ctx context.Context, key []byte, a Response) (userRecord, error)
	// refresh rereads the groups of a user. It fails with errGone if the identity provider says that the user has left or must log
	// in again, and with a refusal if it will not tell the groups. Other errors say nothing about the user.
	refresh(ctx context.Context, p *userRecord) error
}

// ErrPending says that the person has not logged in yet.
var ErrPending = errors.New("nobody has logged in yet")

var errGone = errors.New("the identity provider does not know this account any more")

// refusal is a definite response of the identity provider that leaves the groups of a user unknown, such as a rejected client
// secret. It revokes the user's roles, and the operator has to act.
type refusal struct{ error }

// Unwrap returns the cause.
func (r refusal) Unwrap() error { return r.error }

// Step tells a user what to do.
type Step struct {
	URL      string `json:"url,omitempty"`      // the login page
	Code     string `json:"code,omitempty"`     // the code to type there; only for a terminal
	State    string `json:"state,omitempty"`    // must be returned in the Response
	Password bool   `json:"password,omitempty"` // the user sends name and password to this server instead
	Paste    bool   `json:"paste,omitempty"`    // the browser will show the code for the Response; only for a terminal
}

// NextStep is the error of a login that needs one more Step.
type NextStep struct{ Step }

// Error implements error.
func (NextStep) Error() string { return "the login needs another step" }

// Response is the result of a Step.
type Response struct {
	State    string `json:"state"`
	Code     string `json:"code"` // from the issuer, by way of the browser
	User     string `json:"user"`
	Password string `json:"password"`
}

// userRecord is a user who has logged in. The pair of Issuer and Subject is unique and never reused.
type userRecord struct {
	Issuer  string              `json:"issuer"`
	Subject string              `json:"subject"`
	Account objectstore.Account `json:"account"`
	Refresh string              `json:"refresh,omitempty"` // the issuer's refresh token
	Public  bool                `json:"public,omitempty"`  // Refresh is renewed without the client secret
	Lease   lease               `json:"lease,omitzero"`    // only if the login gave no refresh token
	// Answered is when the identity provider last told the user's groups.
	Answered time.Time `json:"answered,omitzero"`

	name      string // display name; not unique
	groups    []string
	claims    []string // names of the claims that an issuer has sent
	nameError error    // why the name is missing, which does not stop a login
}

// Identity tells a user's identity in the ledger after a login.
type Identity struct {
	Name  string   `json:"name"`
	Roles []string `json:"roles"`
	// Until is when the user has to log in again, because the issuer gives no refresh token. Otherwise it is zero.
	Until time.Time `json:"until,omitzero"`
}

// Options configure a Provider.
type Options struct {
	Config
	Dir        string // the folder .aergo
	Repository *repo.Repository
	Registrar  crypto.Signer // signs the changes of identities and roles
	Producer   crypto.Signer // makes the blocks of the directory, if the machine of the repository does not
	URL        string        // of this server, for browsers
	Log        *slog.Logger
}

// Provider handles logins.
type Provider struct {
	Options
	backend
	groupRoles map[string]roles
	registrar  objectstore.Account // of Registrar
	health     *health.Board

	mu    sync.Mutex
	users []userRecord // all users who have ever logged in here
}

// usersFile has the users, and is in the folder .aergo. Only its owner can read it.
const usersFile = "logins.json"

// Open returns a Provider with the stored list of users.
func Open(o Options) (*Provider, error) {
	d := &Provider{Options: o, registrar: keys.Account(o.Registrar), health: boardIn(o.Dir)}
	var err error
	if d.backend, err = o.backend(o.URL + "/-/login"); err != nil {
		return nil, err
	}
	if d.groupRoles, err = o.Config.groupRoles(); err != nil {
		return nil, err
	}
	data, err := atomicfile.Read(d.path())
	if errors.Is(err, fs.ErrNotExist) {
		return d, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &d.users)
	}
	if err != nil {
		return nil, fmt.Errorf("reading who has logged in: %w", err)
	}
	return d, nil
}

func (d *Provider) path() string { return filepath.Join(d.Dir, usersFile) }

// SetupCommands returns the commands with which an admin lets this server give the rights of the configuration.
func (d *Provider) SetupCommands() (commands []string, err error) {
	s, err := d.Repository.Ledger().DD().Head()
	if err != nil {
		return nil, err
	}
	for _, all := range d.groupRoles {
		for _, g := range all {
			err := dd.Decide(s, dd.Question{Account: d.registrar, Right: dd.RightEnroll, Name: g.Pattern, Whom: s.Owner()})
			if fault.Of(err) == nil && err != nil {
				return nil, err
			}
			command := fmt.Sprintf("aergo grant registrar --to %s --branch '%s'", d.registrar, g.Pattern)
			if err != nil && !slices.Contains(commands, command) {
				commands = append(commands, command)
			}
		}
	}
	slices.Sort(commands)
	return commands, nil
}

// Begin starts a login for the holder of a key: in this browser or, for a terminal, in any browser.
func (d *Provider) Begin(ctx context.Context, key []byte, terminal bool) (Step, error) {
	return d.begin(ctx, key, terminal)
}

// End completes a login: it gives the key an account and the roles of the user's groups. It fails with ErrPending if the user
// has not logged in yet, and with a NextStep if the user has to visit the identity provider once more.
func (d *Provider) End(ctx context.Context, key []byte, a Response) (Identity, error) {
	p, err := d.end(ctx, key, a)
	if err != nil {
		return Identity{}, err
	}
	if p.nameError != nil {
		d.Log.Warn("the identity provider does not tell the name of a user", "error", p.nameError)
	}
	if len(d.rolesOf(p.groups)) == 0 {
		return Identity{}, noRights(p)
	}
	if needs, err := d.SetupCommands(); err != nil {
		return Identity{}, err
	} else if len(needs) > 0 {
		return Identity{}, refused("An admin of the ledger runs: "+needs[0], "this server may not give rights in this ledger yet")
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.enroll(key, p)
}

// HasExpired reports whether the roles of an account have ended, and return only with another login.
func (d *Provider) HasExpired(account objectstore.Account) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.Issuer != "" && slices.ContainsFunc(d.users, func(p userRecord) bool {
		return p.Account == account && p.Refresh == "" && !p.Lease.isValid()
	})
}

func refused(next, what string, args ...any) error {
	return fault.New(fault.LoginRefused, next, what, args...)
}

// noRights refuses a user whose groups have no roles. It tells what the identity provider has sent, which [rights] must match.
func noRights(p userRecord) error {
	const maxShown = 2000 // characters
	sent := "no groups"
	if len(p.groups) > 0 {
		sent = fmt.Sprintf("the groups %q", p.groups)
	} else if len(p.claims) > 0 {
		sent = fmt.Sprintf("no groups; groups_claim can name one of the claims %q", p.claims)
	}
	return refused("Ask the person who runs the server, or who manages the groups at the identity provider.",
		"no group of %s has rights here: the identity provider reports %.*s", cmp.Or(p.name, "this user"), maxShown, sent)
}

// enroll is called with the lock.
func (d *Provider) enroll(key []byte, p userRecord) (w Identity, err error) {
	s, err := d.Repository.Ledger().DD().Head()
	if err != nil {
		return w, err
	}
	account, descriptor, err := s.Signer(nil, keys.Public(key))
	if err != nil {
		return w, err
	}
	name, named, err := s.NameOf(account)
	if err != nil {
		return w, err
	}
	for _, other := range d.users {
		is, known, err := s.NameOf(other.Account)
		switch same := other.Issuer == p.Issuer && other.Subject == p.Subject; {
		case err != nil:
			return w, err
		case !known || other.Issuer == "" || same == (other.Account == account): // no conflict between the key's account and the person
		case same:
			line := keys.PublicLine(keys.Public(key), "")
			return w, refused(fmt.Sprintf("On that device, accept this device: open your page under People there, or run aergo identity add-key %s \"%s\" · If you have lost that device, ask an admin for: aergo identity rotate %[1]s \"%[2]s\"", is, line),
				"you are %s in this ledger already, on another device", is)
		default:
			return w, refused("Log in with a device or browser profile of your own.", "this device belongs to %s", is)
		}
	}
	var list []dd.Change
	if !named {
		if name, err = freeName(s, p.name); err != nil {
			return w, err
		}
		list = append(list, dd.AddIdentity{Name: name, Descriptor: descriptor})
	}
	p.Account, p.Answered = account, time.Now().UTC()
	d.users = slices.DeleteFunc(d.users, func(o userRecord) bool { return o.Issuer == "" && o.Account == account }) // see usersToCheck
	// Store the user before granting rights, so that the rights can always be revoked later.
	if err := d.storeUser(p); err != nil {
		return w, err
	}
	if err := d.applyRoles(p, list); err != nil {
		return w, err
	}
	if !p.Lease.Until.IsZero() {
		d.Log.Warn("the identity provider gives no refresh token, so the roles of a login will end; allow the scope offline_access there", "user", name, "until", p.Lease.Until)
	}
	w = Identity{Name: name, Until: p.Lease.Until}
	for _, g := range d.rolesOf(p.groups) {
		w.Roles = append(w.Roles, fmt.Sprintf("%s of %s", g.Role, g.Pattern))
	}
	return w, nil
}

// freeName returns an unused name that is similar to wish.
func freeName(s dd.State, wish string) (string, error) {
	wish, _, _ = strings.Cut(strings.ToLower(wish), "@")
	wish = strings.Trim(strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '-'
	}, wish), "-")
	if wish = wish[:min(len(wish), 60)]; wish == "" || strings.HasPrefix(wish, "ag1") { // ag1 is the prefix of accounts
		wish = "person"
	}
	for name, i := wish, 2; ; i++ {
		if _, taken, err := s.Identity(name); err != nil || !taken {
			return name, err
		}
		name = fmt.Sprintf("%s-%d", wish, i)
	}
}

// storeUser stores a user's record.
func (d *Provider) storeUser(p userRecord) error {
	i := d.indexOf(p)
	if i < 0 {
		i, d.users = len(d.users), append(d.users, p)
	}
	d.users[i] = p
	return d.save()
}

// indexOf returns the index of a user's record, or -1.
func (d *Provider) indexOf(p userRecord) int {
	return slices.IndexFunc(d.users, func(o userRecord) bool { return o.Issuer == p.Issuer && o.Subject == p.Subject })
}

// save stores all records.
func (d *Provider) save() error {
	data, err := json.MarshalIndent(d.users, "", "  ")
	if err == nil {
		err = atomicfile.Replace(d.path(), data, 0o600)
	}
	if err != nil {
		return fmt.Errorf("writing who has logged in: %w", err)
	}
	return nil
}

// applyRoles applies the changes in list and sets a user's roles to match the groups, in one block.
func (d *Provider) applyRoles(p userRecord, list []dd.Change) error {
	s, err := d.Repository.Ledger().DD().Head()
	if err != nil || p.Account == s.Owner() { // the owner has every right and cannot lose any
		return err
	}
	grants, err := s.Roles()
	if err != nil {
		return err
	}
	wanted, given := d.rolesOf(p.groups), len(list)
	for _, g := range grants {
		if g.Account != p.Account {
			continue
		}
		i := slices.Index(wanted, dd.Grant{Role: g.Role, Pattern: g.Pattern})
		if i >= 0 {
			wanted = slices.Delete(wanted, i, i+1)
		} else if g.By == d.registrar {
			list = append(list, dd.Revoke{Role: g.Role, Pattern: g.Pattern, Account: g.Account})
		}
	}
	revokes := slices.Clone(list[given:])
	for _, g := range wanted {
		g.Account = p.Account
		list = append(list, g)
	}
	node := d.Repository.Node(d.Producer)
	err = node.Enroll(d.Registrar, list...)
	if len(revokes) > 0 && (err == nil || node.Enroll(d.Registrar, revokes...) == nil) { // a refused grant must not delay them
		d.Log.Info("roles of a login were revoked", "user", d.nameOf(p), "roles", len(revokes))
	}
	return err
}
