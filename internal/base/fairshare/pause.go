package fairshare

import "context"

// A Pacer lets the work of one client wait while other clients need the processors. The zero value never waits.
type Pacer struct {
	// Wait returns when the client may go on, or ctx has ended. It may be nil. Set it before the work begins.
	Wait func(ctx context.Context)
}

type pacerKey struct{}

// WithPacer returns a context in which Pause asks p.
func WithPacer(ctx context.Context, p *Pacer) context.Context {
	return context.WithValue(ctx, pacerKey{}, p)
}

// Pause waits if the client of ctx has had more than its share of the processors. Long work calls it now and then, while it holds no lock that the
// clients of other ledgers need.
func Pause(ctx context.Context) {
	if p, _ := ctx.Value(pacerKey{}).(*Pacer); p != nil && p.Wait != nil {
		p.Wait(ctx)
	}
}
