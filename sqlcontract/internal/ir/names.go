package ir

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// SystemPrefix begins the names of system contracts and of the engine's own tables.
const SystemPrefix = "aergo_"

// The tables of a coin that only the engine writes.
const (
	feeTable          = "aergo_fee"
	equivocationTable = "aergo_lie"
)

// AccountPrefix begins the text of every account. No contract name may begin with it, so a @caller is
// either clearly an account or clearly a contract.
const AccountPrefix = "ag1"

// QuerySchema is the schema that shows the ledger's directory in queries. No contract may have this
// name.
const QuerySchema = "dd"

// OldSchema is the schema name of the previous version's tables in a MIGRATION block.
const OldSchema = "old"

// IsSystem tells whether a name belongs to a system contract. Every ledger has these contracts, and
// nobody can deploy them.
func IsSystem(contract string) bool { return strings.HasPrefix(contract, SystemPrefix) }

// IsFeeTable tells whether only the engine writes a table of a coin. Its rows belong to one first-parent history: no merge or revert
// changes them.
func IsFeeTable(name string) bool { return name == feeTable || name == equivocationTable }

// IsAdhoc tells whether the action of a call is the text of ad-hoc statements, and not a name. The
// text ends each statement with a semicolon.
func IsAdhoc(action string) bool { return strings.HasSuffix(action, ";") }

// ContextValues are the values that the executor gives to every action.
var ContextValues = []string{"@caller", "@contract", "@created", "@height", "@ledger", "@signer", "@time", "@txid"}

// CheckContractName fails if no contract can have this name. system allows the names of system contracts.
func CheckContractName(name string, system bool) error {
	n, ok := aergosql.PlainName(name)
	if !ok || n != name || name[0] == '_' {
		return fault.New(fault.InvalidSchema, "begin with a-z, then use a-z, 0-9 and _, at most 63 characters", "%.80q cannot be the name of a contract", name)
	}
	if strings.HasPrefix(name, AccountPrefix) {
		return fault.New(fault.InvalidSchema, "choose another name", "the name of a contract cannot begin with %s, because accounts begin with these letters", AccountPrefix)
	}
	if IsSystem(name) && !system {
		return fault.New(fault.InvalidSchema, "choose another name", "contract names that begin with aergo_ belong to the system")
	}
	if name == QuerySchema {
		return fault.New(fault.InvalidSchema, "choose another name", "%s is the name of the ledger's directory in queries, as in dd.identities", name)
	}
	return nil
}

// NoContractError returns the error for a name under which no contract is deployed.
func NoContractError(name string) error {
	return fault.New(fault.NotDeployed, "List the contracts with: aergo contract list", "there is no contract %s on this branch", name)
}

// NoTableError returns the error for a table that no contract has.
func NoTableError(table string) error {
	next := "aergo contract list names the contracts, aergo contract abi NAME its tables."
	if strings.HasPrefix(table, "dolt_") {
		next = "The functions log(), txs(), history('CONTRACT.TABLE'), blame() and diff() read the past."
	}
	return fault.New(fault.NoSuchEntry, next, "there is no table %s", table)
}

// DialectStatement is the first statement of a contract.
const DialectStatement = "DIALECT 1;"

// ValidName tells whether s is a valid name for a contract or role.
func ValidName(s string) bool {
	return len(s) > 0 && len(s) <= aergosql.MaxName && s[0] >= 'a' && s[0] <= 'z' &&
		!strings.ContainsFunc(s, func(c rune) bool { return c != '_' && (c < 'a' || c > 'z') && (c < '0' || c > '9') })
}
