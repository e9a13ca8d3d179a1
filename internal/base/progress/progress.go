// Package progress lets long work tell the caller that has started it how far it is. The context carries the caller's function, so the
// layers between them need not know of it.
package progress

import "context"

type contextKey struct{}

// With returns a context whose work calls show. The calls come one at a time, and only before the work returns.
func With(ctx context.Context, show func(done int)) context.Context {
	return context.WithValue(ctx, contextKey{}, show)
}

// Report says how many items the work has finished.
func Report(ctx context.Context, done int) {
	if show, ok := ctx.Value(contextKey{}).(func(int)); ok {
		show(done)
	}
}
