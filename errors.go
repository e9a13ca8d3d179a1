package aergo

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Each of these errors is a class of failures. Test for them with [errors.Is], also in the errors of database/sql.
var (
	ErrInvalid      = repo.ErrInvalid      // an argument or a query is not valid
	ErrNotFound     = repo.ErrNotFound     // there is no such ledger, branch, revision or table
	ErrContract     = repo.ErrSource       // a contract does not compile, or needs a MIGRATION
	ErrRefused      = repo.ErrRefused      // a constraint or an action has refused a write
	ErrDenied       = repo.ErrDenied       // the key lacks a right
	ErrVerification = repo.ErrVerification // data is forged or damaged
	ErrConflict     = repo.ErrConflict     // the operation conflicts with the state of the ledger
	ErrNetwork      = repo.ErrNetwork      // the remote cannot be reached, or has not answered yet
	ErrLocal        = repo.ErrLocal        // this machine has failed, for example its disk
)

// Each of these errors is one failure that programs often handle. It also matches its class.
var (
	ErrDuplicate     = repo.ErrDuplicate     // a row with this key exists already
	ErrSerialization = repo.ErrSerialization // run the transaction again, as DB.Update does
	ErrLocked        = repo.ErrLocked        // another process still has the folder open
	ErrClosed        = repo.ErrClosed        // the DB is closed
)

// Hint returns what a program can do about an error of this package or of its database/sql handles, or "" if nothing is known.
func Hint(err error) string {
	f := fault.Shown(err)
	if f == nil {
		return ""
	}
	if _, isOfRemote := errors.AsType[*sync.Refused](err); isOfRemote && f.ID == fault.RestoredFolder {
		return "The remote was restored from a backup, and takes no writes until its operator lets it continue. Call DB.Sync again later."
	}

	if advice := adviceByKind[f.Advice().Kind]; advice != "" {
		return advice
	}

	namesCommand := fault.NamesCommand(f.Next)
	namesFlag := fault.NamesFlag(f.Next)
	isForPrograms := f.Next != "" && !namesCommand && !namesFlag && f.ID != fault.MigrationNeeded
	isOfImport := f.ID == fault.ImportRefused || f.ID == fault.ImportMismatch

	switch advice := adviceForPrograms[f.ID]; {
	case advice != "" && !isForPrograms:
		return advice
	case namesFlag && (isOfImport || !namesCommand):
		return f.Next + "\nIn Go, set the field of the options whose comment names the flag. If there is none, use the aergo command."
	case namesCommand:
		return "Close the DB, and use the aergo command in its folder, with --key and the file of your key. " + f.Next
	}
	return f.Next
}

// adviceByKind has the words of the library for the kinds of advice that it can follow.
var adviceByKind = map[fault.AdviceKind]string{
	fault.AskForAccess:     adviceForPrograms[fault.PermissionDenied], // a program with waiting writes needs more than a reader's role
	fault.Rejoin:           "If its operator has restored the host from a backup, call aergo.Rejoin, which follows it and sends the lost writes again.",
	fault.TakeOneSide:      "Take a side with Conflict.TakeOurs or TakeTheirs, and write the value after the merge.",
	fault.ResolveConflicts: "Resolve the Conflicts of the result with Settle of DB.Repository, or give the merge up with AbortMerge.",
}

// adviceForPrograms replaces the advice for users of the command, by the code of the error.
var adviceForPrograms = map[string]string{
	fault.DeployBreaksConstraint: "Query the rows that break the new constraints or foreign keys. Correct them first, or in a MIGRATION.",
	fault.NeedsEngine2:           "An admin upgrades the ledger with DB.Upgrade. In a clone, then call DB.Sync.",
	fault.NoSuchBranch:           "DB.Branches lists the branches, DB.Branch creates one, and DB.Sync fetches those of the remote.",
	fault.NoSuchObject:           "Check the name. DB.Branches lists the branches, and DB.Sync fetches new ones from the remote.",
	fault.NoSuchRevision:         "DB.Branches lists the branches, and DB.Sync fetches those of the remote.",
	fault.NoSuchTable:            "Call DB.Migrate, or DB.Sync in a clone, and name the table as contract.table.",
	fault.NoSuchEntry:            "Check the name. DB.Migrate installs contracts, and DB.Sync fetches those of the remote.",
	fault.NotDeployed:            "DB.Migrate installs a contract, and DB.Sync fetches those of the remote.",
	fault.NoSuchAction:           "Check the name of the action. DB.Migrate installs a new version of its contract.",
	fault.CallerNotAllowed: "The owner can give your key a role with DB.Grant. Then call DB.Sync. " +
		"An older branch gets the role when you merge main into it. In a transaction, a CALL needs the right to write SQL too.",
	fault.PermissionDenied: "The owner can give your key a role with DB.Grant. Send them keys.PublicLine(key, name). " +
		"If a restore of the server has lost your role, see instead: " + client.RestoreGuide,
	fault.NotProducer:    "Another key makes the blocks of this branch. Write on a DB.Branch of your own, or open the DB with Options.Remote.",
	fault.DeltaDiscarded: "The column is a sum, so a side would lose the other one's part. Resolve it with Conflict.Set.",
	fault.MigrationNeeded: "Add new columns at the end, rename one with STORED AS, and keep an old default with STORED DEFAULT. " +
		"Any other change needs a MIGRATION: docs/how-to/evolve-a-contract.md",
	fault.ContractOwnerChanged: "Only the owner of a contract can change its tables. If the owner has done so, a clone gets that from DB.Sync. " +
		"For a plain database of the team, the office can call DB.Grant with your key and aergo.Admin. Then call DB.Sync.",
	fault.NeededChangeMissing: "This write needs an earlier one that was refused or given up. Remove it with DB.Discard, and write it again.",
	fault.KeyCollision:        "Another row has got this key first. Write the row again, which generates a new key.",
	fault.NotNullViolation:    "Give the column a value. A contract generates an INTEGER PRIMARY KEY only with AUTOINCREMENT or an identity.",
	fault.Expired:             "Remove the write with DB.Discard, and write it again.",
	fault.MeaningChanged: "The contract or the rows have changed since this write. If it waits in a clone, remove it with DB.Discard. " +
		"Later writes may have arrived, so check the rows, and write it again if it is still needed.",
	fault.Unreachable:     "Try again later. Writes that wait in a clone stay there until a DB.Sync succeeds.",
	fault.Unauthenticated: "Check Options.Remote. The server must pass the host name of that address to DB.Handler.",
	fault.BranchNameTaken: "Continue under another name: call DB.Branch on the DB of this branch, call DB.Sync on the new one, and delete this one.",
	fault.RestoredFolder: "In a clone, call DB.Sync. On a server, let the clones sync first, which gives back the newer blocks. " +
		"Then call DB.Resume. If a clone is denied, first see: " + client.RestoreGuide,
	fault.BlockWithheld: "Call DB.Sync again.",
}
