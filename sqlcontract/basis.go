package sqlcontract

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Basis is what a call relied on when it was made. A call that waits for its producer carries its basis in an extension of its
// header. That basis decides no verdict: a producer uses it only to choose which calls enter a new block, see merge.Guard.
type Basis struct {
	Versions []ContractVersion `cbor:"1,keyasint,omitempty"` // the called contract first, then all that it USEs
	Rows     []NewRow          `cbor:"2,keyasint,omitempty"`
	Seen     uint64            `cbor:"3,keyasint,omitempty"` // number of the branch's last block that the signer had
	// Replaced is the difference of a deploy from the source that it replaces, see Engine.DeployBasis. A deploy has only this and Seen.
	Replaced []byte `cbor:"4,keyasint,omitempty"`
}

// ContractVersion identifies one version of a contract.
type ContractVersion struct {
	_      struct{} `cbor:",toarray"`
	Name   string
	Number int64
	Code   objectstore.Hash

	contract *Contract // nil if the version was read from a header
}

// Same tells whether two values identify the same version.
func (v ContractVersion) Same(o ContractVersion) bool {
	return v.Name == o.Name && v.Number == o.Number && v.Code == o.Code
}

// NewRow is a row to which a call refers, and which an earlier call has inserted. The earlier call may give the row
// another key when it runs on other rows.
type NewRow struct {
	_   struct{}         `cbor:",toarray"`
	Key []byte           // state key
	By  objectstore.Hash // the earlier call; zero for the call itself
	// The earlier call inserted Count rows into the table. In key order, this row has the position Index.
	Index, Count int
	// Generated is set if the earlier call computed a number of the key, and the later call has this number as an argument.
	Generated bool
	Value     uint32 // CRC-32 of the inserted value
}

// Codes of a call that is not run, because its basis does not hold any more. Only the first can be in a receipt, see
// Session.ExcludeChanged.
const (
	CodeMeaningChanged = fault.MeaningChanged // a contract has changed in a way that changes the effect of the call
	CodeKeyChanged     = fault.RowKeyChanged  // a row to which the call refers has another key
)

// basisExtension is the key of a Basis in Header.Extensions. It is odd, so programs that do not know it ignore it.
const basisExtension = 7

// extensions gives the extensions of a header with this basis. b may be nil.
func (b *Basis) extensions(kind TransactionKind) (wire.Extensions, error) {
	if b == nil {
		return nil, nil
	}
	isWaitingDeploy := kind == KindDeploy && b.Seen > 0
	if len(b.Versions) == 0 && len(b.Replaced) == 0 && !isWaitingDeploy {
		return nil, nil
	}
	data, err := wire.Marshal(b)
	return wire.Extensions{basisExtension: data}, err
}

// HasBasis tells whether the signer has recorded a basis.
func (h Header) HasBasis() bool { return h.Extensions[basisExtension] != nil }

// Basis gives the basis that the signer has recorded. ok is false if there is none.
func (t VerifiedTransaction) Basis() (b Basis, ok bool, err error) { return t.header.Basis() }

// Basis is [VerifiedTransaction.Basis] for a transaction whose signature does not matter, such as one's own.
func (h Header) Basis() (b Basis, ok bool, err error) {
	data, ok := h.Extensions[basisExtension]
	if !ok {
		return b, false, nil
	}
	if err := wire.Unmarshal(data, &b); err != nil {
		return b, true, fmt.Errorf("its basis cannot be read: %w", err)
	}
	for _, row := range b.Rows {
		if _, _, _, err := RowKey(row.Key); err != nil || row.Index < 0 || row.Index >= row.Count {
			return b, true, errors.New("its basis names a row that is not valid")
		}
	}
	return b, true, nil
}

// VersionsAt gives the versions of a contract, and of all contracts that it USEs, in a state. For the contracts in earlier, it
// takes the given version instead of the deployed one. The list is empty for a system contract or a missing one.
func (e *Engine) VersionsAt(state objectstore.Hash, contract string, earlier map[string]int) ([]ContractVersion, error) {
	get := prolly.Load(e.nodes, state).Get
	return usedVersions(contract, func(name string) (*deployed, error) {
		if number, ok := earlier[name]; ok && number > 0 {
			c, err := e.deployed(get, name, number)
			return &deployed{contract: c, version: int64(number)}, err
		}
		return e.find(get, name, "")
	})
}

// Versions is Engine.VersionsAt for the state inside the block.
func (s *Session) Versions(contract string) ([]ContractVersion, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return usedVersions(contract, s.find)
}

func usedVersions(contract string, find func(name string) (*deployed, error)) (list []ContractVersion, err error) {
	names := []string{contract}
	for i := 0; i < len(names); i++ {
		d, err := find(names[i])
		if err != nil {
			return nil, err
		}
		if d == nil || d.version == 0 {
			continue
		}
		list = append(list, ContractVersion{Name: names[i], Number: d.version, Code: d.contract.Code, contract: d.contract})
		for _, u := range d.contract.Uses {
			if !slices.Contains(names, u.Contract) {
				names = append(names, u.Contract)
			}
		}
	}
	return list, nil
}

// contractIn finds a contract in a list of versions, or returns nil.
func contractIn(list []ContractVersion, name string) *Contract {
	for _, v := range list {
		if v.Name == name {
			return v.contract
		}
	}
	return nil
}

// Decline is the code with which the accept function of RunIf keeps a transaction out of a block of any kind. RunIf then undoes
// the transaction, records nothing, and returns ErrDeclined.
const Decline = "decline"

// ErrDeclined is the error of RunIf for a transaction that its accept function has declined. The session can go on.
var ErrDeclined = errors.New("the transaction was declined")

var declined = fail(Decline, "")

// Written runs an unsigned call on the rows of the block and undoes it. It returns the rows that the call wrote, or none if the
// call failed. q must have been completed by Engine.Complete.
func (s *Session) Written(q Request) (rows []RowChange, err error) { return s.dryRun(q, nil) }

// AnswerTo is Written for the answer of ad-hoc statements.
func (s *Session) AnswerTo(q Request) (answer Answer, err error) {
	_, err = s.dryRun(q, &answer)
	return answer, err
}

func (s *Session) dryRun(q Request, answer *Answer) (rows []RowChange, err error) {
	tx, err := (&Verifier{ledger: q.Ledger}).unsigned(q, nil)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.usable(); err != nil {
		return nil, err
	}
	observer, tally, libraries := s.observer, s.tally, s.libraries
	s.observer, s.payer, s.stranger, s.tried = nil, "", false, answer
	_, _, err = s.execute(tx, func(written []RowChange) string {
		rows = written
		return Decline
	})
	s.observer, s.tally, s.libraries, s.tried = observer, tally, libraries, nil
	if !NotAdmitted(err) {
		s.broken = err
	}
	return rows, s.broken
}

// HasRow tells whether the state inside the block has a row. key is a state key.
func (s *Session) HasRow(key []byte) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok, err := s.get(key)
	if errors.Is(err, prolly.ErrErased) {
		return true, nil
	}
	return ok, err
}

// compiledVersions returns the compiled contracts of a list of versions.
func compiledVersions(list []ContractVersion) []*Contract {
	return slicesx.Map(list, func(v ContractVersion) *Contract { return v.contract })
}
