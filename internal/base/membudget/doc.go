// Package membudget bounds the memory that a server's clients can make it hold: in all, and for the ledgers of each owner.
//
// A server has one [Budget], and each request or SQL connection has an [Account], which its context carries. Code that keeps bytes for a
// client declares them with a [Hold], if possible before it allocates them:
//
//	hold := membudget.HoldFor(ctx)
//	defer hold.Release()
//	if err := hold.Resize(size); err != nil {
//		return err
//	}
//
// Without an account a hold does nothing, so the library and the local commands have no limit. The sizes are estimates, see costs.go.
// [Budget.Watch] compares them with what the process really uses.
//
// # Invariants
//
//   - A refusal is a local failure with the code fault.OverMemoryBudget. So it is no verdict on a transaction or a block.
//   - The work that a server does by itself, such as fetching and validating the blocks of others, has no account. A push has that of its client.
//   - Closing an account frees all its holds, so a forgotten Release lasts only as long as its client.
package membudget
