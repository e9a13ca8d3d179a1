package importer

import (
	"cmp"
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/repo"
)

// sources returns the source of a new contract while its rows are loaded, and after that.
func (f *File) sources() (loading, whole string) {
	inForce := sourceOf(f.options.Deployed)
	loading, whole = f.Draft.loading(), f.Draft.Source()
	if bare := f.Draft.withoutRules(); inForce != "" && len(f.Draft.rules) > 0 && inForce == bare.loading() {
		loading, whole = inForce, bare.Source() // the import was begun by a release that translated no rules
	}
	if inForce == "" || importactions.IsShared(inForce) {
		return importactions.Share(loading), importactions.Share(whole)
	}
	return loading, whole
}

// deployBeforeRows deploys a new contract, or the change of a deployed one.
func (s *sender) deployBeforeRows(ctx context.Context, present *repo.Repository, f *File) error {
	loading, whole := f.sources()
	inForce := cmp.Or(sourceOf(f.options.Deployed), loading)
	if inForce == loading && loading != whole { // also after an import that was interrupted
		s.afterRows = append(s.afterRows, deployment{contract: f.Draft.Contract, source: whole})
	}
	if f.options.Deployed == nil {
		return s.deploy(ctx, deployment{contract: f.Draft.Contract, source: loading})
	}

	c := f.Change
	if c == nil || s.writesStatements && !c.isBeyondActions() {
		return nil
	}
	err := f.checkNeedlessProposal(present.Ledger(), s.LoadOptions)
	if err == nil {
		err = s.deploy(ctx, deployment{contract: f.Draft.Contract, source: c.Source, replaces: &c.replaces})
	}
	isRequired := f.changesTables() || c.IsRequired() && !s.writesStatements
	if err != nil && isRequired {
		return c.failed(err)
	}
	s.loaded.Forgotten = cmp.Or(s.loaded.Forgotten, err)
	return nil
}

// deployAfterRows completes the contracts that were deployed without their triggers and circles.
func (s *sender) deployAfterRows(ctx context.Context) error {
	for _, next := range s.afterRows {
		if err := s.deploy(ctx, next); err != nil {
			return fmt.Errorf("the complete contract cannot be deployed after the rows: %w", err)
		}
	}
	return nil
}

// A deployment is a version of a contract that the import deploys.
type deployment struct {
	contract string
	source   string
	replaces *int64 // the version that it was made from, if that must still be the active one
}

// deployInBlock gives a deployment a block of its own, so that a revert of the import can pass over a conversion of stored values.
func (s *sender) deployInBlock(ctx context.Context, d deployment) error {
	res, err := s.view.Deploy(ctx, s.Key, s.Branch, d.contract, d.source, repo.DeployOptions{Replaces: d.replaces})
	if err != nil {
		return err
	}
	s.ownBlocks[res.Block] = true
	s.loaded.Deployed++
	return nil
}
