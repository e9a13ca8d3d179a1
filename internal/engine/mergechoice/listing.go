package mergechoice

import "context"

type onlyListKey struct{}

// OnlyList returns the context of a caller that shows only the conflicts and side effects of an open merge. While conflicts remain, its
// results may lack the verdicts and the changed rows, which need a new plan after each choice.
func OnlyList(ctx context.Context) context.Context {
	return context.WithValue(ctx, onlyListKey{}, true)
}

// NeedsOnlyList tells whether a context is from OnlyList.
func NeedsOnlyList(ctx context.Context) bool { return ctx.Value(onlyListKey{}) != nil }
