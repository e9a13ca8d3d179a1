// Package rejoin lets a member follow a host that was restored from a backup, and that has continued without some of its blocks.
//
// [Prepare] gives the host what it can still take, and returns a [Plan] for the rest. A host that was not restored must not go back, so the
// caller has the plan confirmed. [Plan.Run] then signs the lost changes of rights again, gives the clone the host's history, sends the
// transactions of the dropped blocks again, and returns a [Report].
//
// The package prints nothing. The command aergo rejoin and the function aergo.Rejoin present its results.
package rejoin
