package compat_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/oldledger"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// TestEngine3Vectors holds the rules that engine 3 adds. It plays each story on engine 3 and on engine 2, and each step states its
// verdict for both. The steps are signed here, so the vector depends on nothing that a client adds to a transaction.
func TestEngine3Vectors(t *testing.T) {
	t.Parallel()
	stories := map[string]func(*ruleStory){
		"rights in a team's contract":   playTeamRights,
		"giving a contract to the team": playGivingToTeam,
		"personal contracts":            playPersonalContracts,
		"heads of a link":               playLinkHeads,
	}
	vectors := map[string]any{
		"about": "docs/formats/directory.md, link.md and transaction.md. Each story runs on engine 3 and on engine 2. A transaction has its verdict, " +
			"and the head and the state of its branch after it. Unless it was refused, it also has its receipt and gas. " +
			"A change of the directory has its operation, and the head and the state of the directory.",
	}

	for name, play := range stories {
		byEngine := map[string][]ruleStep{}
		for _, engine := range []uint64{3, 2} {
			s := newRuleStory(t, engine)
			play(s)
			check(s.repository.Close())
			byEngine[fmt.Sprint("engine ", engine)] = s.steps
		}
		vectors[name] = byEngine
	}
	if !t.Failed() {
		golden(t, "engine3.json", vectors)
	}
}

// A verdict says what has become of a transaction. One that has failed is in a block, and one that was refused is in none.
type verdict string

const (
	applied verdict = "applied"

	notAllowed     verdict = "failed " + fault.CallerNotAllowed
	notOwner       verdict = "failed " + fault.ContractOwnerChanged
	notDeployable  verdict = "failed " + fault.DeployLosesRows
	notPersonal    verdict = "failed " + fault.PersonalContract
	notPublished   verdict = "failed " + fault.LinkBlockNotPublished
	notRestricting verdict = "failed " + fault.Restricted

	denied            verdict = "refused " + fault.PermissionDenied
	onlyCalls         verdict = "refused " + fault.Restricted
	outOfBounds       verdict = "refused " + fault.StrangerRefused
	misplacedProposal verdict = "refused " + fault.ProposalNotAccepted
)

// A ruleStep is one step of a story in the vector.
type ruleStep struct {
	Text      string  `json:"text"`
	Operation string  `json:"operation,omitempty"`
	Verdict   verdict `json:"verdict,omitempty"`
	Block     string  `json:"block"`
	State     string  `json:"state"`
	Receipt   string  `json:"receipt,omitempty"`
	Gas       uint64  `json:"gas,omitempty"`
}

// A ruleStory is a ledger in memory with the steps that have run in it.
type ruleStory struct {
	*testing.T
	repository *repo.Repository
	engine     uint64
	branch     string // on which the transactions run
	producer   string // of that branch
	steps      []ruleStep
}

func newRuleStory(t *testing.T, engine uint64) *ruleStory {
	options := repo.Options{Now: func() time.Time { return written }, Random: rand.NewChaCha8([32]byte{3})}
	s := &ruleStory{T: t, repository: must(oldledger.Init(t.TempDir(), owner, 2, options)), engine: engine, branch: "main", producer: "default"}
	if engine == 3 {
		s.change("engine 3 is activated", dd.SetEngine{Engine: 3})
	}
	return s
}

func accountOf(person string) objectstore.Account { return keys.Account(ledgertest.Key(person)) }

// change lets the founder change the directory.
func (s *ruleStory) change(text string, change dd.Change) {
	s.Helper()
	if err := s.repository.Change(s.Context(), owner, change); err != nil {
		s.Fatalf("engine %d: %s: %v", s.engine, text, err)
	}
	head := must(s.repository.Ledger().DD().Head())
	block := head.Block()
	s.steps = append(s.steps, ruleStep{Text: text, Operation: hex.EncodeToString(block.Operations[0]), Block: block.ID.String(), State: head.Root().String()})
}

func (s *ruleStory) addWriters(people ...string) {
	s.Helper()
	for _, person := range people {
		s.change(person+" becomes a writer", dd.Grant{Role: dd.Writer, Pattern: "*", Account: accountOf(person)})
	}
}

// step lets a person sign a transaction, and checks that it gets the verdict for the story's engine. It returns the result.
func (s *ruleStory) step(person, text string, q sqlcontract.Request, onEngine3, onEngine2 verdict) repo.Result {
	s.Helper()
	text = person + " " + text
	answers, err := s.repository.Run(s.Context(), ledgertest.Key(s.producer), s.sign(person, q))
	if err != nil {
		s.Fatalf("engine %d: %s: %v", s.engine, text, err)
	}

	answer := answers[0]
	step := s.record(text, answer)
	s.steps = append(s.steps, step)

	want := onEngine3
	if s.engine == 2 {
		want = onEngine2
	}
	if step.Verdict != want {
		s.Errorf("engine %d: %s: got %s, want %s: %v %s", s.engine, text, step.Verdict, want, answer.Err, answer.Receipt.Text)
	}
	return answer.Result
}

// sign fills in a request for the head of the story's branch, and signs it. Its salt follows from the number of the step.
func (s *ruleStory) sign(person string, q sqlcontract.Request) request.Request {
	l := s.repository.Ledger()
	directory := must(l.DD().Head())
	seed := sha256.Sum256(fmt.Append(nil, "step ", len(s.steps)))
	q.Ledger = l.ID()
	q.Branch = must(l.Record(s.branch)).ID
	q.Price = must(directory.Offer(q.Branch))
	q.Salt = seed
	q.Created = written
	if q.Expiry.IsZero() {
		q.Expiry = written.Add(time.Hour)
	}
	if q.GasLimit == 0 {
		q.GasLimit = 1_000_000
	}
	if q.Account == "" {
		q.Account = accountOf(person)
	}

	namedOwners := q.Owners
	check(l.Engine().Complete(must(l.StateOf(s.branch)), &q))
	if namedOwners != nil {
		q.Owners = namedOwners
	}

	unsigned := must(sqlcontract.Unsigned(q, rand.NewChaCha8(seed)))
	signed := must(request.Of(unsigned))
	signature := must(directory.SignFor(q.Account, "transaction", signed.ID(), ledgertest.Key(person)))
	signed.Signatures = []dd.Signature{signature}
	return signed
}

// record describes an answer by what the ledger has stored.
func (s *ruleStory) record(text string, answer repo.Answer) ruleStep {
	l := s.repository.Ledger()
	head := must(l.History().Read(must(l.Resolve(s.branch))))
	step := ruleStep{Text: text, Verdict: applied, Block: head.ID.String(), State: head.State.String()}
	if answer.Err != nil {
		refusal := fault.Of(answer.Err)
		if refusal == nil {
			s.Fatalf("engine %d: %s: %v", s.engine, text, answer.Err)
		}
		step.Verdict = verdict("refused " + refusal.Code())
		return step
	}

	receipts := must(branch.ReadList(l.Store(), objectstore.KindReceiptList, head.Receipts))
	receipt := must(sqlcontract.DecodeReceipt(receipts[0]))
	step.Receipt = hex.EncodeToString(receipts[0].Data)
	step.Gas = receipt.Gas
	if receipt.Code != "" {
		step.Verdict = verdict("failed " + receipt.Code)
	}
	return step
}

func deployOf(contract, source string) sqlcontract.Request {
	return sqlcontract.Request{Kind: sqlcontract.KindDeploy, Contract: contract, Args: map[string]any{"source": source}}
}

// plainDatabaseOf returns the first deploy of a plain database with one empty table.
func plainDatabaseOf(name string) sqlcontract.Request {
	const empty = "PLAIN DATABASE;\n"
	q := deployOf(name, empty+"CREATE TABLE note (id INTEGER PRIMARY KEY);\n")
	q.Args["@base"] = empty
	q.Args["@rows"] = []byte{}
	return q
}

func callOf(contract, action string, args map[string]any) sqlcontract.Request {
	return sqlcontract.Request{Kind: sqlcontract.KindCall, Contract: contract, Action: action, Args: args}
}

// roleCall returns a call of the action grant or revoke of aergo_role.
func roleCall(action, contract, role string, holder objectstore.Account) sqlcontract.Request {
	return callOf("aergo_role", action, map[string]any{"contract": contract, "role": role, "account": string(holder)})
}

// insertInto returns an ad-hoc statement that adds a new row to the table item of a contract. Its id is the number of the step.
func (s *ruleStory) insertInto(contract string) sqlcontract.Request {
	return callOf(contract, fmt.Sprintf("INSERT INTO item VALUES (%d, 0);", len(s.steps)), nil)
}

// nextVersion returns the deploy of a source that differs from all earlier ones in a comment.
func (s *ruleStory) nextVersion(contract, source string) sqlcontract.Request {
	return deployOf(contract, fmt.Sprintf("%s-- step %d\n", source, len(s.steps)))
}
