// Package judge collects the findings about one run through the steps of the source.
//
// A [Judge] is told about each step when it has run, has failed or is skipped. It turns the step's effect into findings, and adds those that
// concern several steps: a unit that arrives in part, a step that needs a missing one, and a deploy that drops unseen values.
// [Judge.Conclude] returns them. [Judge.Traits] says whether a merge by cell could take the place of the replay.
//
// It changes no row.
package judge
