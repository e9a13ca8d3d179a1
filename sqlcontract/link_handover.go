package sqlcontract

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
)

// From engine 3 on, the proof of aergo_link.head may be a handover. The call then also runs the body below. It is not part of
// system/aergo_link.sql, because engines 1 and 2 have fixed the actions and the hash of that source.
//
// The term stays, so that recorded blocks remain valid, and a second block with one of their numbers still freezes the link.
const handoverSource = `
CREATE ACTION follow(:ledger TEXT, :number INTEGER, :signers TEXT, :quorum INTEGER, :epoch INTEGER) PRIVATE AS
BEGIN
  IF (SELECT frozen IS NULL FROM link WHERE ledger = :ledger) THEN
    UPDATE link SET signers = :signers, quorum = :quorum, epoch = :epoch, since = :number WHERE ledger = :ledger;
    EMIT followed(name => (SELECT name FROM link WHERE ledger = :ledger), number => :number, signers => :signers);
  END IF;
END;`

// withHandover returns the action head, extended by the statements that make the link trust the next validators.
func (r *run) withHandover(head *Action, next lightclient.Terms) (*Action, error) {
	source, err := systemSources.ReadFile("system/" + LinkContract + ".sql")
	if err != nil {
		return nil, fmt.Errorf("reading system contract %s: %w", LinkContract, err)
	}
	tree := r.tree
	if r.s != nil {
		tree = r.s.tree
	}
	c, err := tree.engine.contract(LinkContract, string(source)+handoverSource, true)
	if err != nil {
		return nil, fmt.Errorf("compiling the handover of %s: %w", LinkContract, err)
	}
	r.vars["signers"], r.vars["quorum"], r.vars["epoch"] = strings.Join(next.Signers, ","), next.Quorum, next.Epoch
	extended := *head
	extended.Body = slices.Concat(head.Body, c.Action("follow").Body)
	return &extended, nil
}
