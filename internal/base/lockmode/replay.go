package lockmode

import "context"

// Locks isolate a transaction only on its own branch and replica. Beyond them, a merge has to replay it.

type replayKey struct{}

// RequiringReplay returns a context for a BEGIN whose transaction must not commit unless a merge can replay it.
func RequiringReplay(ctx context.Context) context.Context {
	return context.WithValue(ctx, replayKey{}, true)
}

// RequiresReplay reports whether a context comes from RequiringReplay.
func RequiresReplay(ctx context.Context) bool { return ctx.Value(replayKey{}) != nil }
