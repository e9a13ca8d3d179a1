package jsonview

import (
	"encoding/hex"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// Directory is the directory of a ledger.
type Directory struct {
	Ledger     string            `json:"ledger"`
	Owner      string            `json:"owner"`
	Producer   string            `json:"producer"`
	Standbys   []string          `json:"standbys"`
	Validators []string          `json:"validators,omitempty"` // in place of a producer
	Threshold  uint64            `json:"threshold"`
	Public     bool              `json:"public"`
	Engine     uint64            `json:"engine"`
	Created    string            `json:"created"`
	Block      string            `json:"block"`
	Number     uint64            `json:"number"`
	Time       string            `json:"time"`
	Identities []Identity        `json:"identities"`
	Grants     []Grant           `json:"grants"`
	Branches   []DirectoryBranch `json:"branches"`
	Tags       []Tag             `json:"tags"`
	Peers      []Peer            `json:"peers"`
	Notices    []Notice          `json:"notices"`
	Open       []string          `json:"open,omitempty"` // the contracts that anybody can call

	OpenDeploys bool `json:"open_deploys,omitempty"` // anybody can deploy and call personal contracts
}

// Grant is a role of an account on branches.
type Grant struct {
	Role    string `json:"role"`
	Pattern string `json:"pattern"`
	Account string `json:"account"`
	By      string `json:"by"`
	Since   string `json:"since"`
}

func GrantOf(g dd.RoleRecord) Grant {
	return Grant{string(g.Role), g.Pattern, string(g.Account), string(g.By), Time(time.UnixMilli(g.Since))}
}

// DirectoryBranch is a registered branch.
type DirectoryBranch struct {
	Name     string `json:"name"`
	ID       string `json:"id"`
	Producer string `json:"producer"`
	Epoch    uint64 `json:"epoch"`
	Policy   string `json:"policy"`
	// Protection is null if the branch is not protected.
	Protection *Protection    `json:"protection"`
	Registered string         `json:"registered"`
	Local      string         `json:"local"` // name of the branch in this replica; "" if the replica does not have it
	Head       string         `json:"head"`
	Number     uint64         `json:"number"`
	Statement  *HeadStatement `json:"statement"` // null: none is known
}

// HeadStatement is the newest head statement of a branch.
type HeadStatement struct {
	Sequence uint64 `json:"sequence"`
	Block    string `json:"block"`
	Time     string `json:"time"`
	Expiry   string `json:"expiry"`
}

// Notice is something unusual, with its remedy.
type Notice struct {
	Code string `json:"code"`
	Text string `json:"text"`
	Next string `json:"next"`
}

func DirectoryOf(d ledger.DirectoryInfo) Directory {
	j := Directory{
		Ledger: ID(d.Ledger), Owner: string(d.Owner), Producer: string(d.Producer), Standbys: Accounts(d.Standbys), Validators: Accounts(d.Validators), Threshold: d.Threshold, Public: d.Public,
		Engine: d.Engine, Created: Time(d.Created), Block: ID(d.Block), Number: d.Number, Time: Time(d.Time), Open: d.Open,
		OpenDeploys: d.HasOpenDeploys,
		Identities:  IdentitiesOf(d.Identities), Grants: slicesx.Map(d.Grants, GrantOf), Branches: []DirectoryBranch{}, Tags: slicesx.Map(d.Tags, TagOf), Peers: PeersOf(d.Peers), Notices: Notices(d.Notices),
	}
	for _, b := range d.Branches {
		n := DirectoryBranch{
			Name: b.Name, ID: ID(b.ID), Producer: string(b.Producer), Epoch: b.Epoch, Policy: b.Policy, Protection: ProtectionOf(ledger.ProtectionOf(b.Branch)),
			Registered: Time(time.UnixMilli(b.Registered)), Local: b.Local, Head: ID(b.Head), Number: b.Number,
		}
		if s := b.Statement; s != nil {
			n.Statement = &HeadStatement{s.Sequence, ID(s.Block), Time(time.UnixMilli(s.Time)), Time(time.UnixMilli(s.Expiry))}
		}
		j.Branches = append(j.Branches, n)
	}
	return j
}

// DirectoryReport is the result of a check of the directory.
type DirectoryReport struct {
	OK          bool   `json:"ok"`
	Ledger      string `json:"ledger"`
	LedgerKnown bool   `json:"ledger_known"` // always true, so the report may be about another ledger
	Owner       string `json:"owner"`
	Producer    string `json:"producer"`
	Blocks      int    `json:"blocks"`
	Operations  int    `json:"operations"`
	Block       string `json:"block"`
	Time        string `json:"time"`
	State       string `json:"state"`
	// Fork is two blocks that prove that the producer made two chains.
	Fork []string `json:"fork,omitempty"`
}

// RoleChange is a role that was granted or revoked.
type RoleChange struct {
	Role     string `json:"role"`
	Account  string `json:"account"`
	Branches string `json:"branches"` // a pattern
	Granted  bool   `json:"granted"`
	Contract string `json:"contract,omitempty"` // that was opened to anybody, or closed
}

// DirectoryImport is what the directory of another replica changed here.
type DirectoryImport struct {
	Before    string `json:"before"`
	Block     string `json:"block"` // the best directory block now
	Number    uint64 `json:"number"`
	Left      bool   `json:"left"` // the new chain does not contain Before
	Branch    string `json:"branch,omitempty"`
	Published string `json:"published,omitempty"` // by the head statement of a proof
	Contested string `json:"contested,omitempty"` // other block that was published with the same number
	// Fork is two directory blocks by which one producer made two chains.
	Fork    []string `json:"fork,omitempty"`
	Notices []Notice `json:"notices,omitempty"` // warnings: branches that are older in this replica
	// Renamed maps the old names of local branches to the new ones. Deleted are branches that the
	// directory no longer has.
	Renamed map[string]string `json:"renamed,omitempty"`
	Deleted []string          `json:"deleted,omitempty"`
}

// ForkOf gives the two directory blocks that prove a fork; nil for none.
func ForkOf(f *dd.Fork) []string {
	if f == nil {
		return nil
	}
	return []string{ID(f.A.ID), ID(f.B.ID)}
}

// Operation is a line of dd log.
type Operation struct {
	Number    uint64         `json:"number"` // of the directory block
	Position  int            `json:"position"`
	Block     string         `json:"block"`
	Time      string         `json:"time"`
	Operation string         `json:"operation"` // id; "" for the genesis
	Kind      string         `json:"kind"`
	Account   string         `json:"account"`
	Created   string         `json:"created"`
	Change    map[string]any `json:"change"`
	Message   string         `json:"message,omitempty"`
}

func OperationOf(o dd.Entry) Operation {
	j := Operation{o.Number, o.Position, ID(o.Block), Time(o.Time), ID(o.ID), o.Kind, string(o.Account), Time(o.Created), map[string]any{}, o.Message}
	for _, f := range o.Fields() {
		j.Change[f.Name] = f.Value
	}
	return j
}

// Identity is an account with its name.
type Identity struct {
	Name       string `json:"name"`
	Account    string `json:"account"`
	Descriptor string `json:"descriptor"` // canonical encoding of the account's first keys
	Added      string `json:"added"`
}

func IdentityOf(i dd.Identity) Identity {
	return Identity{i.Name, string(i.Account), "0x" + hex.EncodeToString(i.Descriptor), Time(time.UnixMilli(i.Added))}
}

func IdentitiesOf(list []dd.Identity) []Identity { return slicesx.Map(list, IdentityOf) }

// IdentityDetails is an identity with its keys and roles.
type IdentityDetails struct {
	Identity
	Threshold int      `json:"threshold"` // how many of the keys sign
	Keys      []string `json:"keys"`      // current keys
	Changes   uint64   `json:"changes"`   // how often its keys were changed
	Grants    []Grant  `json:"grants"`
}

// Peer is a machine that keeps a replica of the ledger.
type Peer struct {
	Name      string   `json:"name"`
	Account   string   `json:"account"`
	Mirror    bool     `json:"mirror"`
	Addresses []string `json:"addresses"`
	By        string   `json:"by"` // the admin who vouched for it
	Since     string   `json:"since"`
}

func PeersOf(list []dd.Peer) []Peer {
	return slicesx.Map(list, func(p dd.Peer) Peer {
		return Peer{p.Name, string(p.Account), p.Mirror, append([]string{}, p.Addresses...), string(p.By), Time(time.UnixMilli(p.Since))}
	})
}

// Notices returns the warnings about a directory as records.
func Notices(list []ledger.Notice) []Notice {
	return slicesx.Map(list, func(n ledger.Notice) Notice { return Notice(n) })
}

func DirectoryReportOf(r dd.Report) DirectoryReport {
	return DirectoryReport{
		true, ID(r.Ledger), true, string(r.Owner), string(r.Producer), r.Blocks, r.Operations, ID(r.Block), Time(r.Time), ID(r.State), ForkOf(r.Fork),
	}
}

func DirectoryImportOf(t repo.Taken) DirectoryImport {
	j := DirectoryImport{Before: ID(t.Before), Block: ID(t.Block), Number: t.Number, Left: t.Left,
		Notices: Notices(t.Notices), Deleted: t.Deleted, Fork: ForkOf(t.Fork)}
	if t.Statement != nil {
		j.Branch, j.Published = ID(t.Statement.Branch), ID(t.Statement.Block)
	}
	for _, b := range t.Renamed {
		if j.Renamed == nil {
			j.Renamed = map[string]string{}
		}
		j.Renamed[b.Old] = b.New
	}
	return j
}

// Origin is the ledger from which a private branch was forked.
type Origin struct {
	Ledger    string `json:"ledger"`
	Block     string `json:"block"` // last block that was copied from the origin
	Number    uint64 `json:"number"`
	Time      string `json:"time"`
	Branch    string `json:"branch"` // "" if its directory does not know it
	Directory string `json:"directory"`
}

func OriginOf(o *ledger.Origin) *Origin {
	if o == nil {
		return nil
	}
	return &Origin{ID(o.Ledger), ID(o.Block), o.Number, Time(o.Time), o.Branch, ID(o.Directory)}
}

// Copied is an origin that was just copied, and what was verified.
type Copied struct {
	Origin
	Public       bool `json:"public"`
	Blocks       int  `json:"blocks"`
	Signatures   int  `json:"signatures"`
	Transactions int  `json:"transactions"`
	Executed     bool `json:"executed"` // true: all transactions were executed again; false: only states, rights and signatures were verified
}

func CopiedOf(t *repo.Copied) *Copied {
	if t == nil {
		return nil
	}
	v := t.Verification
	return &Copied{*OriginOf(&t.Origin), t.Public, v.Blocks, v.Signatures, v.Transactions, t.Executed}
}
