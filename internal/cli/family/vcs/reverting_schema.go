package vcs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A revert leaves the schema of a contract alone, because dropping a column also deletes what others have written there since. This file
// tells the user which statements undo it.

// withSchemaAdvice adds the way out to the error of a revert whose blocks have added or renamed tables or columns.
func withSchemaAdvice(l *ledger.Ledger, res repo.RevertResult, rev string, refusal error) error {
	isForSchema, hasNoRows := fault.Is(refusal, fault.NotRevertible), fault.Is(refusal, fault.NothingToPick)
	if !isForSchema && !hasNoRows {
		return refusal
	}
	advice, err := schemaAdvice(l, res)
	if err != nil || advice == "" { // the refusal keeps its general advice
		return refusal
	}

	f := fault.Of(refusal)
	if isForSchema {
		advice = fmt.Sprintf("To revert its rows: aergo revert %s --keep-schema\n%s\n%s", human.ShellWord(rev), advice, f.Next)
	}
	return fault.New(f.ID, advice, "%w", refusal)
}

// schemaAdvice names the commands that undo what the reverted blocks have added and renamed, or returns "".
func schemaAdvice(l *ledger.Ledger, res repo.RevertResult) (string, error) {
	if res.Of.IsZero() || !res.OfTx.IsZero() {
		return "", nil
	}
	contracts, err := l.Contracts(res.Since.String())
	if err != nil {
		return "", err
	}
	var commands []string
	for _, info := range contracts {
		before, _, err := l.Contract(res.Since.String(), info.Name)
		if err != nil {
			return "", err
		}
		after, _, err := l.Contract(res.Of.String(), info.Name)
		if err != nil {
			return "", err
		}
		if after.Plain() != nil { // the revert undoes its schema
			continue
		}
		for _, table := range slices.Backward(after.Tables) {
			for _, statement := range statementsToUndo(after.Name, before.TableStoredAs(table.StoredAs()), table) {
				commands = append(commands, "aergo sql "+human.ShellWord(statement))
			}
		}
	}
	if len(commands) == 0 {
		return "", nil
	}
	return "To undo the new names, and drop the new tables and columns with all their values:\n" + strings.Join(commands, "\n"), nil
}

// statementsToUndo returns the statements that give a table its earlier name and no later column. before is nil if it is new.
func statementsToUndo(contract string, before, after *sqlcontract.Table) (statements []string) {
	table := aergosql.Name(contract) + "." + aergosql.Name(after.Name)
	if before == nil {
		return []string{"DROP TABLE " + table}
	}

	for _, column := range after.Columns {
		i := slices.IndexFunc(before.Columns, func(c sqlcontract.Column) bool { return c.StoredAs() == column.StoredAs() })
		name := aergosql.Name(column.Name)
		if i < 0 {
			statements = slices.Insert(statements, 0, "ALTER TABLE "+table+" DROP COLUMN "+name) // first, because a rename may need its name
		} else if earlier := before.Columns[i].Name; earlier != column.Name {
			statements = append(statements, "ALTER TABLE "+table+" RENAME COLUMN "+name+" TO "+aergosql.Name(earlier))
		}
	}
	if before.Name != after.Name {
		statements = append(statements, "ALTER TABLE "+table+" RENAME TO "+aergosql.Name(before.Name))
	}
	return statements
}
