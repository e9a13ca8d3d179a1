// Package client is the exchange between a replica and its remote. The command, the follower and package aergo call it, and present its
// [Report]. It prints nothing, and asks its questions through [Options].
//
//	aergo pull     [Fetch], and then a [Pull], which joins a branch with its other head and runs the changes of colleagues
//	aergo push     [Clone.Push]
//	aergo follow   [Follow]
//	DB.Sync        [Clone.Sync]: a pull, the return of what a restored server lacks, the team's roles, and a push
//	aergo rejoin   package rejoin, for a restored host that has continued; aergo.Rejoin calls it too
//
// The entrances differ only in their options:
//
//	               conflicts                SignsAgain
//	aergo push     stay open, or Resolve    yes
//	aergo follow   stay open                no
//	DB.Sync        Resolve                  no
//
// All of them deliver waiting work in one loop, which plans, signs and sends until the plan has seen the producer's head. That loop needs the
// locks and the signer of the repository, so it is in repo/exchange.go.
package client
