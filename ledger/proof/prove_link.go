package proof

import (
	"bytes"
	"regexp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// linkRow proves a row for a link at any size, with the source of its contract.
func (p *shortProver) linkRow(contract, table string, pk []any) (data []byte, err error) {
	if p.head.Number-p.block.Number >= lightclient.MaxHeaders {
		return nil, notForLink()
	}
	if p.file.Rows, err = rowPaths(p.ledger, p.block, contract, table, pk); err != nil {
		return nil, err
	}
	if err := p.stepByParents(); err != nil {
		return nil, err
	}
	return p.issue(p.encode())
}

// withLinkParts adds what a link needs to the finished proof of a row: the outline and version of its contract, and every header from
// the head back. It returns plain if they do not fit, or would name one more member.
func (p *shortProver) withLinkParts(plain []byte, contract string) (data []byte, err error) {
	published := p.file.Statement != nil || p.file.Final != nil
	if !published || sqlcontract.IsSystem(contract) || p.head.Number-p.block.Number > maxOverhead/minHeaderSize {
		return plain, nil
	}
	if p.file.Row != nil { // a row of engine 1 has the source already
		if p.file.Contract, err = p.proveContract(contract); err != nil {
			return nil, err
		}
	}
	if err := p.stepByParents(); err != nil {
		return plain, unlessGone(err)
	}
	if data, err = p.encode(); err != nil {
		return nil, err
	}
	if !p.fits(data) || p.namesMore(data, plain) {
		return plain, nil
	}
	return data, nil
}

func (p *shortProver) proveContract(name string) (*rowproof.Contract, error) {
	c, err := p.ledger.Engine().ContractAt(p.block.State, name)
	if err != nil {
		return nil, err
	}
	key, err := rowproof.CurrentKey(name)
	if err != nil {
		return nil, err
	}
	current, err := prolly.Load(p.ledger.Nodes(), p.block.State).Prove(key)
	if err != nil {
		return nil, err
	}
	outline, path, err := definitions.ProveOutline(c)
	return &rowproof.Contract{Outline: outline, InContract: path, Current: *current}, err
}

// stepByParents replaces the steps with one for each block, because a link cannot skip blocks.
func (p *shortProver) stepByParents() (err error) {
	p.file.Steps = nil
	for b := p.head; err == nil && b.Number > p.block.Number; {
		b, err = p.step(b.Parents[0], nil)
	}
	return err
}

var accountPattern = regexp.MustCompile(`ag1[a-z0-9]{59}`)

// namesMore reports whether a file has an account that plain does not reveal. It searches the bytes, because an account can be a
// contract's owner, a column's default, a header's producer, or part of a key on a path.
func (p *shortProver) namesMore(file, plain []byte) bool {
	return slices.ContainsFunc(accountPattern.FindAll(file, -1), func(account []byte) bool {
		return string(account) != string(p.ledger.Owner()) && !bytes.Contains(plain, account)
	})
}
