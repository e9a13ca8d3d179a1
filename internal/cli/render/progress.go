package render

import (
	"fmt"
	"time"

	"github.com/schollz/progressbar/v3"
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
	b := &ProgressBar{p: p, what: what, total: total, last: time.Now()}
	if p.ErrTerminal && !p.JSON && !p.Quiet {
		b.bar = progressbar.NewOptions(total,
			progressbar.OptionSetWriter(p.Err), progressbar.OptionSetDescription(what),
			progressbar.OptionShowCount(), progressbar.OptionShowIts(), progressbar.OptionSetItsString(what),
			progressbar.OptionThrottle(100*time.Millisecond), progressbar.OptionClearOnFinish())
	}
	return b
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
	b.p.Note("  %d%s %s", done, of, b.what)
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
