package sqltype

import "context"

type unboundKey struct{}

// WithoutBinding returns a context whose queries skip [Bind], so that SQLite alone gives them their meaning. They must
// read no contract of dialect 2.
func WithoutBinding(ctx context.Context) context.Context {
	return context.WithValue(ctx, unboundKey{}, true)
}

// SkipsBinding reports whether a context comes from WithoutBinding.
func SkipsBinding(ctx context.Context) bool { return ctx.Value(unboundKey{}) != nil }
