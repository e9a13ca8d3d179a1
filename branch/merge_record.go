package branch

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// MergeKind is how transactions of another branch came into a block.
type MergeKind uint64

// The kinds of merge records. Values are part of the format.
const (
	Automatic  MergeKind = 1 // replay; two parents
	Consistent MergeKind = 2 // three-way by row and cell; two parents
	Picked     MergeKind = 3 // cherry-pick; one parent, no source and no bases
)

// String names the kind.
func (k MergeKind) String() string {
	switch k {
	case Automatic:
		return "automatic"
	case Consistent:
		return "consistent"
	case Picked:
		return "picked"
	}
	return fmt.Sprintf("unknown merge kind %d", uint64(k))
}

// VerdictCode is the decision of a merge about a candidate. Values are part of the format.
type VerdictCode uint64

// The verdicts.
const (
	Included VerdictCode = 1 // the candidate ran on the target
	Excluded VerdictCode = 2 // Reason says why
)

func (c VerdictCode) String() string {
	switch c {
	case Included:
		return "included"
	case Excluded:
		return "excluded"
	}
	return fmt.Sprintf("unknown verdict %d", uint64(c))
}

// Verdict is the result of one candidate of a merge.
type Verdict struct {
	_           struct{} `cbor:",toarray"`
	Transaction objectstore.Hash
	Code        VerdictCode
	Reason      uint64 // why the candidate is excluded, as package merge numbers it; otherwise 0
	// Block is the block on the source that holds the transaction. It proves that a
	// transaction which names another branch may run here.
	Block objectstore.Hash
}

// MergeRecord describes a merge, so that anybody can repeat it. Verdict i belongs to transaction i
// and receipt i of the block. The patch of the merge comes after the candidates and has no verdict.
type MergeRecord struct {
	Version  uint64             `cbor:"1,keyasint"` // 1
	Kind     MergeKind          `cbor:"2,keyasint"`
	Source   objectstore.Hash   `cbor:"3,keyasint,omitzero"` // the second parent
	Bases    []objectstore.Hash `cbor:"4,keyasint"`          // all merge bases, ascending; a verifier recomputes them
	Strict   bool               `cbor:"5,keyasint,omitempty"`
	Rules    objectstore.Hash   `cbor:"6,keyasint,omitzero"` // root of the merge rules used
	Verdicts []Verdict          `cbor:"7,keyasint"`
	// Extensions are those of Header.
	Extensions map[uint64]cbor.RawMessage `cbor:"8,keyasint,omitempty"`
	// Approvals are required by protected branches. They are sorted by account.
	Approvals []Approval `cbor:"9,keyasint,omitempty"`
	// Asked is set when this block merges only a part of the requested block. It is the
	// requested block; Source is on its first-parent chain.
	Asked objectstore.Hash `cbor:"10,keyasint,omitzero"`
	// Request is set if a machine makes the block. It is the request.Merging that a person's account
	// signed, or for a merge by cell the header of the patch that has it. RequestSeal has the signatures.
	Request     []byte `cbor:"11,keyasint,omitempty"`
	RequestSeal []byte `cbor:"12,keyasint,omitempty"`
}

// AskedFor returns the block that the user asked to merge. Approvals refer to it.
func (m MergeRecord) AskedFor() objectstore.Hash {
	if m.Asked.IsZero() {
		return m.Source
	}
	return m.Asked
}

// Message returns the text with which the merge was explained, or "".
func (m MergeRecord) Message() string { return wire.Extensions(m.Extensions).Message() }

// reviewsExtension is the key in Extensions of what the approvers saw, in the order of Approvals. Only engine 2 has it.
const reviewsExtension = 2

// Review is what an approver saw: the fields of dd.Approval with these names.
type Review struct {
	_                       struct{} `cbor:",toarray"`
	Target, Request, Effect objectstore.Hash
}

func (r Review) isSet() bool { return r != Review{} }

// Reviews returns for each approval what its account saw.
func (m MergeRecord) Reviews() ([]Review, error) {
	data, ok := m.Extensions[reviewsExtension]
	if !ok {
		return make([]Review, len(m.Approvals)), nil
	}
	var list []Review
	err := wire.Unmarshal(data, &list)
	if err == nil && (len(list) != len(m.Approvals) || !slices.ContainsFunc(list, Review.isSet)) {
		err = errors.New("the heads that the approvers saw do not match the approvals")
	}
	return list, err
}

// SetReviews is the inverse of Reviews.
func (m *MergeRecord) SetReviews(list []Review) (err error) {
	if !slices.ContainsFunc(list, Review.isSet) {
		return nil
	}
	m.Extensions, err = wire.Extensions(m.Extensions).With(reviewsExtension, list)
	return err
}

// acceptanceExtension is the key of an Acceptance in Extensions. Only engine 2 has it.
const acceptanceExtension = 4

// Acceptance says which proposals a block brings to another branch, and who has approved their row changes.
type Acceptance struct {
	_         struct{}           `cbor:",toarray"`
	Proposals []objectstore.Hash // ids of the transactions
	Approvals [][]byte           // each an encoded dd.SignedApproval
}

// Acceptance returns the zero value if the block accepts no proposal.
func (m MergeRecord) Acceptance() (a Acceptance, err error) {
	data, ok := m.Extensions[acceptanceExtension]
	if !ok {
		return a, nil
	}
	if err = wire.Unmarshal(data, &a); err == nil && (len(a.Approvals) == 0 || len(a.Approvals) > MaxApprovals) {
		err = fmt.Errorf("its proposals have %d approvals, and must have 1 to %d", len(a.Approvals), MaxApprovals)
	}
	return a, err
}

// SetAcceptance is the inverse of Acceptance.
func (m *MergeRecord) SetAcceptance(a Acceptance) (err error) {
	m.Extensions, err = wire.Extensions(m.Extensions).With(acceptanceExtension, a)
	return err
}

// Approval is an account's signed consent to merge the block AskedFor into this branch.
// Seal signs a dd.Approval, made of this account and time, the ledger, the branch and
// that block.
type Approval struct {
	_       struct{} `cbor:",toarray"`
	Account objectstore.Account
	Created int64 // ms since 1970
	Seal    []byte
}

// Encode checks the record and returns its canonical bytes, an object of KindMergeRecord.
func (m MergeRecord) Encode() ([]byte, error) {
	if err := m.Check(); err != nil {
		return nil, err
	}
	return wire.Marshal(m)
}

// DecodeMergeRecord reads a merge record from foreign bytes.
func DecodeMergeRecord(data []byte) (MergeRecord, error) {
	var m MergeRecord
	if err := wire.UnmarshalVersion1(data, &m, MaxMergeRecord); err != nil {
		return MergeRecord{}, fmt.Errorf("merge record: %w", err)
	}
	if err := m.Check(); err != nil {
		return MergeRecord{}, err
	}
	return m, nil
}

// ReadMergeRecord returns a stored merge record.
func ReadMergeRecord(store objectstore.Source, id objectstore.Hash) (MergeRecord, error) {
	data, err := object(store, id, objectstore.KindMergeRecord)
	if err != nil {
		return MergeRecord{}, fmt.Errorf("read merge record: %w", err)
	}
	return DecodeMergeRecord(data)
}

// Check applies every rule that needs the record only.
func (m MergeRecord) Check() error {
	bad := func(what string, args ...any) error {
		return fmt.Errorf("merge record: "+what, args...)
	}
	if m.Version != 1 {
		return bad("version %d is not known, only 1", m.Version)
	}
	switch m.Kind {
	case Automatic, Consistent:
		if m.Source.IsZero() {
			return bad("a merge must name its source")
		}
	case Picked:
		if !m.Source.IsZero() || len(m.Bases) > 0 {
			return bad("a cherry-pick has no source and no bases")
		}
		if m.Strict || !m.Rules.IsZero() || len(m.Verdicts) == 0 {
			return bad("a cherry-pick needs verdicts and has no options")
		}
	default:
		return bad("%s", m.Kind)
	}
	if !m.Asked.IsZero() && (m.Kind != Automatic || m.Asked == m.Source) {
		return bad("only an automatic merge can bring a part of the requested block")
	}
	if len(m.Bases) > MaxBases {
		return bad("%d merge bases, at most %d are allowed", len(m.Bases), MaxBases)
	}
	for i, b := range m.Bases {
		if b.IsZero() || i > 0 && bytes.Compare(m.Bases[i-1][:], b[:]) >= 0 {
			return bad("the merge bases are not ascending")
		}
	}
	if len(m.Verdicts) > MaxVerdicts {
		return bad("%d verdicts, at most %d are allowed", len(m.Verdicts), MaxVerdicts)
	}
	seen := make(map[objectstore.Hash]bool, len(m.Verdicts))
	for i, v := range m.Verdicts {
		switch {
		case v.Transaction.IsZero() || v.Block.IsZero():
			return bad("verdict %d has no transaction or block", i)
		case seen[v.Transaction]:
			return bad("transaction %s has two verdicts", v.Transaction.Short())
		case v.Code < Included || v.Code > Excluded:
			return bad("verdict %d: %s", i, v.Code)
		case (v.Code == Excluded) != (v.Reason != 0):
			return bad("verdict %d: %s with reason %d. An excluded transaction needs a reason, an included one has none", i, v.Code, v.Reason)
		case v.Reason > MaxNumber:
			return bad("verdict %d: reason %d is too large", i, v.Reason)
		}
		seen[v.Transaction] = true
	}
	if len(m.Approvals) > MaxApprovals || m.Kind == Picked && len(m.Approvals) > 0 {
		return bad("%d approvals: a merge has at most %d, a cherry-pick none", len(m.Approvals), MaxApprovals)
	}
	for i, a := range m.Approvals {
		switch {
		case i > 0 && m.Approvals[i-1].Account >= a.Account:
			return bad("the approvals are not in ascending order of accounts")
		case a.Created < 0 || a.Created > MaxNumber || len(a.Seal) == 0 || len(a.Seal) > maxApprovalSeal:
			return bad("approval %d has no time or signature", i)
		}
	}
	err := wire.Extensions(m.Extensions).Check(func(key uint64) bool { return key == reviewsExtension || key == acceptanceExtension })
	if err == nil {
		_, err = m.Reviews()
	}
	if err == nil {
		_, err = m.Acceptance()
	}
	if err != nil {
		return bad("%w", err)
	}
	return nil
}

// CheckHeader applies every rule between a record and the header that names it. Compare
// the bases with History.MergeBases yourself.
func (m MergeRecord) CheckHeader(h Header) error {
	bad := func(what string, args ...any) error {
		return fmt.Errorf("merge record of block %d: "+what, append([]any{h.Number}, args...)...)
	}
	if m.Kind == Picked {
		if len(h.Parents) != 1 {
			return bad("a cherry-pick has one parent, not %d", len(h.Parents))
		}
	} else if len(h.Parents) != 2 || h.Parents[1] != m.Source {
		return bad("its source %s is not the block's second parent", m.Source.Short())
	}
	if n := uint64(len(m.Verdicts)); n > h.Transactions.Count || m.Kind == Picked && n != h.Transactions.Count {
		return bad("%d verdicts for %d transactions", len(m.Verdicts), h.Transactions.Count)
	}
	return nil
}
