package jsonview

import (
	"cmp"
	"encoding/json"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// Row is a changed row. It is converted to JSON only while it is written, because the JSON objects
// of a large merge would need more memory than the merge itself.
type Row ledger.RowDiff

// RowDiff is the JSON of a Row.
type RowDiff struct {
	Contract string         `json:"contract"`
	Table    string         `json:"table"`
	Key      map[string]any `json:"key" doc:"primary key values"`
	Old      map[string]any `json:"old" nullable:"true" doc:"row before the change; null if it was inserted"`
	New      map[string]any `json:"new" nullable:"true" doc:"row after the change; null if it was deleted"`
}

// MarshalJSON writes the row.
func (r Row) MarshalJSON() ([]byte, error) {
	text, err := Line(RowDiff{r.Contract, r.Table, Object(r.Columns, r.Key), Object(r.Columns, r.Old), Object(r.Columns, r.New)})
	return []byte(text), err
}

// Rows gives changed rows as records.
func Rows(rows []ledger.RowDiff) []Row {
	return slicesx.Map(rows, func(r ledger.RowDiff) Row { return Row(r) })
}

// Call is a transaction in a list.
type Call struct {
	Transaction string `json:"transaction" doc:"transaction id"`
	Call        string `json:"call" doc:"human-readable form of the call"`
	Account     string `json:"account" doc:"account that signed the transaction"`
	Status      string `json:"status" doc:"ok, failed or excluded"`
	Code        string `json:"code,omitempty" doc:"error code if the status is not ok; see aergo explain CODE"`
	Reason      string `json:"reason,omitempty" doc:"error message if the status is not ok"`
	Gas         uint64 `json:"gas" doc:"gas used by the transaction"`
	Changed     uint64 `json:"changed" doc:"number of changed rows"`
	Message     string `json:"message,omitempty" doc:"the signer's message"`
	Proposed    bool   `json:"proposed,omitempty" doc:"true for a proposal, which a merge brings only with an approval"`
	Restated    bool   `json:"restated,omitempty" csv:"-" doc:"true if it is excluded, but another transaction has brought its change"`
	SignedBy    string `json:"signed_by,omitempty" csv:"-" doc:"the admin who signed for the account, if the team holds it"`
}

func CallOf(c ledger.CallSummary) Call {
	return Call{
		Transaction: ID(c.Transaction),
		Call:        c.Text,
		Account:     string(c.Account),
		Status:      c.Status.String(),
		Code:        c.Code,
		Reason:      c.Reason,
		Gas:         c.Gas,
		Changed:     c.Changed,
		Message:     c.Message,
		Proposed:    c.Proposed,
		Restated:    c.Restated,
		SignedBy:    string(c.SignedBy),
	}
}

// Entry is a line of log.
type Entry struct {
	Block        string   `json:"block" doc:"block id"`
	Number       uint64   `json:"number" doc:"block number; the first block is 0"`
	Parents      []string `json:"parents" doc:"ids of the parent blocks; a merge has two"`
	Time         string   `json:"time"`
	Producer     string   `json:"producer" doc:"account that produced the block"`
	Branch       string   `json:"branch" doc:"branch on which the block was produced"`
	Origin       string   `json:"origin,omitempty" doc:"id of the origin ledger, if the block was inherited from one"`
	Refs         []string `json:"refs" doc:"branches and tags that point to this block"`
	Transactions int      `json:"transactions" doc:"number of transactions in the block"`
	Calls        []Call   `json:"calls" doc:"calls in the block; the log includes only the first three"`
	Shallow      bool     `json:"shallow,omitempty" doc:"true if this replica has only the block's header, so calls is empty"`
	Message      string   `json:"message,omitempty" doc:"message of the merge, or else the message that all transactions of the block have"`
}

func EntryOf(e ledger.Entry) Entry {
	return Entry{
		Block: ID(e.ID), Number: e.Number, Parents: IDs(e.Parents), Time: Time(e.Time), Producer: string(e.Producer),
		Branch: e.Branch, Origin: ID(e.Origin), Refs: append([]string{}, e.Refs...), Transactions: e.Transactions, Calls: slicesx.Map(e.Calls, CallOf), Shallow: e.Shallow, Message: e.Message,
	}
}

// Branch is a branch with its head.
type Branch struct {
	Name       string `json:"name"`
	ID         string `json:"id"`
	Head       string `json:"head" doc:"id of the branch's newest block"`
	Number     uint64 `json:"number" doc:"number of the head block"`
	Time       string `json:"time" doc:"time of the head block"`
	Creator    string `json:"creator"`
	Current    bool   `json:"current" doc:"true for the branch that is used when no revision is given"`
	Registered bool   `json:"registered" doc:"true if the branch is registered in the directory, and so has this name in all replicas"`
	Deleted    bool   `json:"deleted" doc:"true if the branch was deleted and accepts no more blocks"`
	Scratch    bool   `json:"scratch" doc:"true for a scratch branch, whose calls cannot be merged"`
	Policy     string `json:"policy" doc:"default kind of merge: automatic, consistent or empty"`
	// Protection is null if the branch is not protected. On a protected branch, merges must use the
	// policy.
	Protection *Protection `json:"protection"`
	Price      uint64      `json:"price,omitempty" doc:"price of a million gas, in billionths of the ledger's coin"`
	Offer      uint64      `json:"offer,omitempty" doc:"price to sign in a transaction: the higher of this branch's price and main's"`
	Stake      bool        `json:"stake,omitempty" doc:"true if the validators are elected by stake"`
	MinStake   uint64      `json:"min_stake,omitempty" doc:"coins with which anybody can stand for election"`

	RequiresReview bool `json:"require_review,omitempty" doc:"true if the branch changes only by reviewed merges"`
}

func BranchOf(b ledger.Branch) Branch {
	price := cmp.Or(b.Price, &dd.Price{})
	return Branch{b.Name, ID(b.ID), ID(b.Head), b.Number, Time(b.Time), string(b.Creator), b.Current, b.Registered, b.Deleted, b.Scratch, b.Policy, ProtectionOf(b.Protection),
		price.PerMillion, b.Offer, price.Stake, price.MinStake, b.RequiresReview}
}

// Contract is a version of a contract.
type Contract struct {
	Name    string `json:"name"`
	Version int    `json:"version"`
	Current bool   `json:"current" doc:"true if this is the current version"`
	Owner   string `json:"owner" doc:"account that may deploy new versions"`
	Author  string `json:"author" doc:"account that deployed this version"`
	Created string `json:"created"`
	Code    string `json:"code" doc:"hash of the compiled source"`
	Origin  string `json:"origin,omitempty" doc:"location of the source, as stated by its author"`
}

func ContractOf(c ledger.ContractInfo) Contract {
	return Contract{c.Name, c.Version, c.Current, string(c.Owner), string(c.Author), Time(c.Created), ID(c.Code), c.Origin}
}

// Block is a block with the roots of its header.
type Block struct {
	Entry
	State            string `json:"state" doc:"root hash of all rows"`
	TransactionsRoot string `json:"transactions_root"`
	ReceiptsRoot     string `json:"receipts_root"`
	ChangesRoot      string `json:"changes_root"`
	Directory        string `json:"directory" doc:"directory block against which rights were checked"`
	Engine           uint64 `json:"engine" doc:"version of the execution rules used for the block"`
	Rows             uint64 `json:"rows" doc:"number of changed rows"`
	Merge            *Merge `json:"merge,omitempty" doc:"present only for a merge block"`

	Schema []SchemaChange `json:"schema,omitempty" doc:"what the block has changed in contracts and plain databases"`
}

// Status is a summary of a repository. StatusOf does not set Key, Account and Next: they depend on
// the user.
type Status struct {
	Dir       string     `json:"dir"`
	Ledger    string     `json:"ledger"`
	Owner     string     `json:"owner"`
	Key       string     `json:"key"`
	Account   string     `json:"account"` // "" while the key is locked or missing
	Branch    Branch     `json:"branch"`
	Branches  int        `json:"branches"`
	Contracts []Contract `json:"contracts"`
	Engine    uint64     `json:"engine"`
	Origin    *Origin    `json:"origin,omitempty"`  // of a private branch of another ledger
	Merging   string     `json:"merging,omitempty"` // the block whose merge into the branch is open
	Erasing   []string   `json:"erasing,omitempty"` // rows whose value is erased but stays until a call changes them
	Size      Size       `json:"size"`
	Unusual   []string   `json:"unusual,omitempty"` // codes of the warnings that dd show explains
	Next      []string   `json:"next"`
	Shallow   *Shallow   `json:"shallow,omitempty"` // what a shallow clone lacks
	Final     *Final     `json:"final,omitempty"`   // nil if one producer makes the blocks alone
	Store     *Store     `json:"store,omitempty"`   // nil if only this machine has the ledger
}

// Store describes the state of the ledger's store.
type Store struct {
	Address string `json:"address"`
	Writes  bool   `json:"writes"` // false: this replica follows another machine, or Problem says why not
	Behind  int    `json:"behind"` // writes that are only on this disk
	Cold    int64  `json:"cold"`   // bytes that are only in the store
	Problem string `json:"problem,omitempty"`
}

// Tag is a signed name of a block.
type Tag struct {
	Name    string `json:"name"`
	Block   string `json:"block"`
	Tagger  string `json:"tagger"`
	Message string `json:"message"`
	Time    string `json:"time"`
}

func TagOf(t ledger.Tag) Tag {
	return Tag{t.Name, ID(t.Block), string(t.Tagger), t.Message, Time(t.Time)}
}

// Undo is what an undo removed.
type Undo struct {
	Branch string  `json:"branch"`
	From   string  `json:"from"`
	To     string  `json:"to"`
	Undone []Entry `json:"undone"`
}

func UndoOf(u repo.UndoResult) Undo {
	return Undo{u.Branch, ID(u.From), ID(u.To), slicesx.Map(u.Undone, EntryOf)}
}

// RowChange is a line of log for a table.
type RowChange struct {
	Cause
	Row Row `json:"row"`
}

// Cause is the call that changed a row, and the block in which it ran.
type Cause struct {
	Block  string `json:"block"`
	Number uint64 `json:"number"`
	Time   string `json:"time"`
	Call   Call   `json:"call"`

	Authors []Author `json:"authors,omitempty" csv:"-"` // who wrote the values, if a merge has brought them; the latest first
}

// Blame is the last change of a row.
type Blame struct {
	Key         json.RawMessage `json:"key"`
	Number      int64           `json:"number"`
	Block       string          `json:"block"`
	Time        string          `json:"time"`
	Transaction string          `json:"transaction"`
	Account     string          `json:"account"`
	SignedBy    string          `json:"signed_by,omitempty"` // the admin who signed for the account, if the team holds it
	Author      BlameAuthor     `json:"author"`              // differs from the signer if a merge has brought the value
}

// Diff is what differs between two revisions.
type Diff struct {
	From    string         `json:"from" doc:"block id"`
	To      string         `json:"to" doc:"block id"`
	Schema  []SchemaChange `json:"schema,omitempty" doc:"what differs between the contracts and plain databases"`
	Changes []Row          `json:"changes"`
}

// WhatIf is the outcome of a replay with another contract, or without a call.
type WhatIf struct {
	Since   string         `json:"since"` // id of the block after which the calls ran again
	Head    string         `json:"head"`
	Calls   int            `json:"calls"`
	Answers []OtherAnswers `json:"answers"`
	Changes []Row          `json:"changes"` // from the actual rows to the hypothetical rows
}

// OtherAnswers are calls that would get another answer. Was and Now are ok or the code of an error.
type OtherAnswers struct {
	Was   string        `json:"was"`
	Now   string        `json:"now"`
	Count int           `json:"count"`
	First []OtherAnswer `json:"first"`
}

// OtherAnswer is one of these calls.
type OtherAnswer struct {
	Transaction string           `json:"transaction"`
	Call        string           `json:"call"`
	Account     string           `json:"account"`
	Number      uint64           `json:"number"`           // of its block
	Reason      string           `json:"reason,omitempty"` // why it would fail
	Rows        []map[string]any `json:"rows,omitzero"`    // what it would return
}

func WhatIfOf(w audit.WhatIfResult) WhatIf {
	j := WhatIf{Since: ID(w.Since.ID), Head: ID(w.Head.ID), Calls: w.Calls, Answers: []OtherAnswers{}, Changes: Rows(w.Rows)}
	for _, g := range w.Answers {
		o := OtherAnswers{Was: g.Was, Now: g.Now, Count: g.Count}
		for _, t := range g.First {
			o.First = append(o.First, OtherAnswer{ID(t.Transaction), t.Text, string(t.Account), uint64(t.Number), ReasonOf(t.Now), Objects(t.Now.Columns, t.Now.Rows)})
		}
		j.Answers = append(j.Answers, o)
	}
	return j
}

// Protection is how the directory protects a branch.
type Protection struct {
	Producer   string   `json:"producer" doc:"account that produces the branch's blocks"`
	Standbys   []string `json:"standbys" doc:"accounts that may take over as producer"`
	Invariants bool     `json:"require_invariants" doc:"true if a deploy cannot drop an INVARIANT"`
	Approvals  int      `json:"approvals" doc:"number of approvals that a merge needs"`
	Producers  []string `json:"producers" doc:"the validator set; empty if the branch has a single producer"`
	Crash      bool     `json:"crash" doc:"true if a simple majority of validators is a quorum, which tolerates crashes but not Byzantine faults"`
}

func ProtectionOf(p *ledger.Protection) *Protection {
	if p == nil {
		return nil
	}
	return &Protection{string(p.Producer), Accounts(p.Standbys), p.Invariants, p.Approvals, Accounts(p.Council), p.Crash}
}

// ContractDiff is what a deploy of one version over another would change.
type ContractDiff struct {
	Contract string   `json:"contract"`
	From     string   `json:"from"`
	To       string   `json:"to"`
	Plan     []string `json:"plan"`
	Class    string   `json:"class"`
	Diff     string   `json:"diff"`
}

func BlockOf(b ledger.BlockInfo) Block {
	j := Block{
		Entry: EntryOf(b.Entry), State: ID(b.State), TransactionsRoot: ID(b.TransactionsRoot),
		ReceiptsRoot: ID(b.ReceiptsRoot), ChangesRoot: ID(b.ChangesRoot), Directory: ID(b.Directory),
		Engine: b.Engine, Rows: b.Rows, Schema: SchemaChanges(b.Schema),
	}
	if b.Merge != nil {
		m := MergeOf(repo.MergeResult{Merged: *b.Merge})
		j.Merge = &m
	}
	return j
}

// Shallow is what a shallow clone lacks.
type Shallow struct {
	Newest   uint64 `json:"newest"`             // number of the newest block of which only the header is here
	Contract string `json:"contract,omitempty"` // only its rows are here
	NoState  bool   `json:"no_state,omitempty"` // no rows are here
}

// Final says how the producers of a branch agree.
type Final struct {
	Producers []string `json:"producers"`
	Waiting   []string `json:"waiting"` // standbys; they replace producers that equivocate or miss their rounds
	Liars     []string `json:"liars"`   // proven to have lied
	Signed    int      `json:"signed"`  // number of producers that signed the head as final
	Silent    []string `json:"silent"`  // not heard for a while by this server
	Listens   bool     `json:"listens"` // this server does not vote before the next hour, because its folder may be a restored backup
	Stopped   bool     `json:"stopped"` // too few producers vote, so no new block becomes final
}

func StatusOf(s repo.Status) Status {
	j := Status{
		Dir: s.Dir, Ledger: ID(s.Ledger), Owner: string(s.Owner), Branch: BranchOf(s.Branch), Branches: s.Branches,
		Contracts: slicesx.Map(s.Contracts, ContractOf), Erasing: slicesx.Map(s.Erasing, ledger.HeldRow.Text), Engine: s.Engine, Origin: OriginOf(s.Origin), Merging: ID(s.Merging), Size: Size(s.Size),
	}
	if s.Shallow != nil {
		j.Shallow = new(Shallow(*s.Shallow))
	}
	if t := s.Together; t != nil {
		j.Final = &Final{Accounts(t.Members), Accounts(t.Waiting), Accounts(t.Liars), len(t.Signed), Accounts(t.Silent), t.Listens, t.Stopped}
	}
	if e := s.Elsewhere; e != nil {
		j.Store = &Store{Address: e.Address, Writes: e.Refused == nil, Behind: e.Waiting, Cold: e.Cold}
		if f := fault.Of(e.Refused); f != nil && f.ID != fault.Fenced {
			j.Store.Problem = f.ID
		}
	}
	j.Unusual = slicesx.Map(s.Unusual, func(err error) string { return fault.Of(err).ID })
	return j
}

// Size tells how many bytes of the disk a ledger takes.
type Size struct {
	Blocks int64 `json:"block_bytes"`
	States int64 `json:"state_bytes"`
	Trees  int64 `json:"working_tree_bytes"`
}

// Garbage is what gc removes.
type Garbage struct {
	Blocks       int   `json:"blocks"`
	Transactions int   `json:"transactions"`
	Waiting      int   `json:"waiting"` // further blocks that a later gc removes
	States       int   `json:"states"`
	Trees        int   `json:"trees"`
	Files        int   `json:"file_parts"`
	Bytes        int64 `json:"bytes"`
}

func GarbageOf(g repo.Garbage) Garbage {
	return Garbage{g.Blocks, g.Transactions, g.Waiting, g.States.States, g.Trees, g.Files.Parts, g.Bytes + g.States.Bytes + g.Files.Bytes}
}
