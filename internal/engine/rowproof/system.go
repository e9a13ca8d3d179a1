package rowproof

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// systemEngine is the latest engine whose system tables are known.
const systemEngine = 3

// SystemTables returns the tables of the system contracts. They belong to the engine, so no header commits to them. A test compares
// them with the sources in sqlcontract/system.
func SystemTables() []Table {
	return []Table{
		systemTable("aergo_contract", "contract", 2, "name TEXT, version INTEGER, source TEXT, code BLOB, author TEXT, created INTEGER, origin TEXT"),
		systemTable("aergo_contract", "current", 1, "name TEXT, version INTEGER, owner TEXT"),
		systemTable("aergo_contract", "module", 3, "contract TEXT, sha256 BLOB, part INTEGER, bytes BLOB"),
		systemTable("aergo_link", "link", 1, "ledger TEXT, name TEXT, branch TEXT, term INTEGER, signers TEXT, quorum INTEGER, epoch INTEGER, since INTEGER, began TEXT, frozen TEXT"),
		systemTable("aergo_link", "pin", 3, "ledger TEXT, contract TEXT, table_name TEXT, version INTEGER, code TEXT, columns TEXT, keys INTEGER, defaults BLOB, counts TEXT, a_day INTEGER"),
		systemTable("aergo_link", "head", 3, "ledger TEXT, term INTEGER, number INTEGER, block BLOB, state BLOB, time INTEGER"),
		systemTable("aergo_merge", "rule", 3, "contract TEXT, table_name TEXT, column_name TEXT, kind TEXT, from_zero INTEGER, action TEXT, roles TEXT"),
		systemTable("aergo_role", "role", 3, "contract TEXT, role TEXT, account TEXT"),
		systemTable("aergo_seen", "seen", 3, "day INTEGER, salt BLOB, account TEXT, id BLOB, verdict INTEGER"),
		systemTable("aergo_taken", "taken", 4, "ledger TEXT, contract TEXT, table_name TEXT, taker TEXT, day INTEGER, used INTEGER, trail BLOB"),
		systemTable("aergo_total", "total", 3, "contract TEXT, invariant TEXT, by_key BLOB, count INTEGER, sum INTEGER"),
	}
}

func systemTable(contract, name string, key int, columns string) Table {
	t := Table{Contract: contract, Name: name, StoredAs: name, Key: key}
	for column := range strings.SplitSeq(columns, ", ") {
		name, typ, _ := strings.Cut(column, " ")
		t.Columns, t.Types = append(t.Columns, name), append(t.Types, typ)
	}
	t.Defaults, _ = wire.AppendRow(nil, make([]any, len(t.Columns)-key)) // NULL is always a cell
	return t
}
