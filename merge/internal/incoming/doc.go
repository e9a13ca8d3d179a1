// Package incoming is the first stage of a plan. It turns the transactions of the source, the branch that is merged, into steps and units.
// It describes them for the later stages, and reports no finding itself.
//
// Read [Sides.Offer] first. The planner calls it before a replay. It makes one [Step] for each transaction, gives it a [Class]
// (classes.go), and groups the steps into units (units.go). A [Work] holds the result. [Sides] joins that with the readers of the target,
// the branch that receives the merge, and is the input of all later stages. The other files answer questions that these stages ask while
// the replay runs.
//
// # Terms
//
//   - A step is one transaction of the source. It reads its changes on the source only when it is asked for them.
//   - An edit is a step that is not the call of a hand-written action: ad-hoc SQL, an import, row changes, a commit or a deploy.
//   - A unit is the steps of one SQL transaction or import. They arrive together or not at all.
//   - A step is missing if its change has not arrived on the target, usually because the replay has excluded it.
//   - To restate an edit is to sign its merged change in its place. The new transaction names the edit as its original.
//   - To adopt a transaction is to sign its change again with the merging account, because the target does not accept its signer.
//   - A claim is an unverified note of the signer in a header, such as the id of a unit. Transactions of older releases have none.
//   - Waiting work is the transactions that a clone has signed, and that the producer of the branch has not put into a block yet.
//   - A session is the block that is being built on the target. A state key is the key of a row in a state: contract, table and primary
//     key.
package incoming
