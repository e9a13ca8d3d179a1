package cli

import "github.com/aergo-git/aergo-git/internal/server/output/human"

// copyUser implements workingcopy.User.
type copyUser struct{ a *app }

func (u copyUser) Warn(text string) { u.a.Note("Warning: %s", human.CleanLines(text)) }

func (u copyUser) Confirm(question string) error { return u.a.confirmOnTerminal(human.Clean(question)) }
