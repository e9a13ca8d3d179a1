// Package incoming is the first stage of a plan. It turns the transactions of the source into steps.
//
// A [Step] has a [Class], and reads what it has done on the source when it is asked. A [Unit] has the steps that arrive together or not at
// all. A [Work] has all steps, and finds those that a revert cancels. [Sides] joins it with the reader of the target, and is the input of
// the later stages.
package incoming
