package compiler

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// migration parses MIGRATION FROM n AS BEGIN … END;
//
// The meaning of its queries depends on version n, which only a deploy knows. So the parser keeps
// them apart, and CompileMigration prepares them.
func (p *parser) migration() error {
	m := &ir.Migration{Line: p.Line(p.i)}
	p.i++
	if err := p.expect("FROM"); err != nil {
		return err
	}
	at := p.off()
	if p.i >= len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.Integer {
		return p.unexpected("expected the number of a version, as in MIGRATION FROM 1")
	}
	n, err := aergosql.ParseInteger(p.Val(p.i))
	if err != nil || n < 1 || n > maxVersion {
		return p.Fail(fault.InvalidSchema, at, "aergo contract list shows the current version", "versions are counted from 1")
	}
	p.i++
	m.From = int(n)
	if old := p.contract.Migration(m.From); old != nil {
		return p.Fail(fault.InvalidSchema, at, "put both into one", "there is already a MIGRATION FROM %d, in line %d", m.From, old.Line)
	}
	if len(p.contract.Migrations) >= maxMigrations {
		return p.Fail(fault.ContractTooLarge, at, "remove the blocks for versions that are no longer deployed anywhere", "more than %d MIGRATION blocks", maxMigrations)
	}
	if err := p.expect("AS", "BEGIN"); err != nil {
		return err
	}
	before := len(p.pending)
	p.current, p.migrating = ir.MigrationAction(m), true
	p.scope, p.count, p.depth = &scope{}, 0, 0
	if m.Body, err = p.block("END"); err != nil {
		return err
	}
	p.current.Body = m.Body
	p.current, p.migrating, p.scope = nil, false, nil
	p.migrations[m] = slices.Clone(p.pending[before:])
	p.pending = p.pending[:before]
	p.contract.Migrations = append(p.contract.Migrations, m)
	return p.expect("END", ";")
}

// notInMigration refuses the statements that only an action may have.
func (p *parser) notInMigration() error {
	call := p.is("CALL") || p.is("LET") && p.Op(p.i+2, "=") && p.Upper(p.i+3) == "CALL" || p.is("RETURN", "CALL")
	switch {
	case call:
		return p.Fail(fault.ContractSyntax, p.off(), "let the owner call the other contract after the deploy", "a MIGRATION can change only its own contract, so it cannot CALL")
	case p.is("RETURN") && !p.Op(p.i+1, ";"):
		return p.Fail(fault.ContractSyntax, p.off(), "write RETURN; alone to end it early, or EMIT an event", "a MIGRATION cannot return a value, because it has no caller")
	}
	return nil
}
