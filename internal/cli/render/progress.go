package render

import (
	"context"
	"fmt"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/aergo-git/aergo-git/internal/base/progress"
)

// ProgressBar reports long work on standard error: a bar on a terminal, otherwise a line every two
// seconds, and nothing with --quiet or --json.
type ProgressBar struct {
	p     *Printer
	what  string
	total int // -1: unknown
	done  int
	bar   *progressbar.ProgressBar
	last  time.Time
}

const progressEvery = 2 * time.Second

func (p *Printer) Progress(what string, total int) *ProgressBar {
	return p.newBar(what, total, progressbar.OptionShowIts(), progressbar.OptionSetItsString(what))
}

func (p *Printer) newBar(what string, total int, options ...progressbar.Option) *ProgressBar {
	b := &ProgressBar{p: p, what: what, total: total, last: time.Now()}
	if p.ErrTerminal && !p.JSON && !p.Quiet {
		options = append(options,
			progressbar.OptionSetWriter(p.Err), progressbar.OptionSetDescription(what), progressbar.OptionShowCount(),
			progressbar.OptionThrottle(100*time.Millisecond), progressbar.OptionClearOnFinish())
		b.bar = progressbar.NewOptions(total, options...)
	}
	return b
}

// progressDelay is how long the work of ProgressOf runs before its bar appears.
const progressDelay = 500 * time.Millisecond

// ProgressOf returns a context for work that is usually short. If the work takes long and reports its progress, a terminal shows a bar until
// end is called. Reports after that begin another bar.
func (p *Printer) ProgressOf(ctx context.Context, what string) (_ context.Context, end func()) {
	if !p.ErrTerminal || p.JSON || p.Quiet {
		return ctx, func() {}
	}

	began := time.Now()
	var bar *ProgressBar
	show := func(done int) {
		if time.Since(began) < progressDelay {
			return
		}
		if bar == nil {
			bar = p.newBar(what, -1) // it has missed the beginning, so it cannot show a rate
		}
		bar.Set(done, -1)
	}
	return progress.With(ctx, show), func() {
		if bar != nil {
			bar.End()
			bar = nil
		}
	}
}

// Add counts n more. It is not safe for concurrent use.
func (b *ProgressBar) Add(n int) { b.Set(b.done+n, b.total) }

func (b *ProgressBar) Set(done, total int) {
	b.done, b.total = done, total
	if b.bar != nil {
		if total >= 0 && b.bar.GetMax() != total {
			b.bar.ChangeMax(total)
		}
		_ = b.bar.Set(done) // fails only past the end
		return
	}
	if time.Since(b.last) < progressEvery {
		return
	}
	b.last = time.Now()
	of := ""
	if total > 0 {
		of = fmt.Sprintf(" of %d", total)
	}
	b.p.Aside("  %d%s %s", done, of, b.what)
}

// SetDetail shows a text beside the bar on a terminal.
func (b *ProgressBar) SetDetail(text string) {
	if b.bar != nil {
		b.bar.Describe(b.what + " (" + text + ")")
	}
}

func (b *ProgressBar) End() {
	if b.bar != nil {
		_ = b.bar.Finish()
	}
}
