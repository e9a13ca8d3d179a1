package serving

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// maxAnnounced is how many ledgers with the same error code the start message of a host names.
const maxAnnounced = 5

// announceUnwritable says which ledgers of a host cannot take writes, grouped by error code.
func announceUnwritable(a *command.Context, list []health.Problem, isExamining bool) {
	var codes []string
	byCode := map[string][]health.Problem{}
	for _, p := range list {
		if byCode[p.Code] == nil {
			codes = append(codes, p.Code)
		}
		byCode[p.Code] = append(byCode[p.Code], p)
	}

	for _, code := range codes {
		announceAlike(a, byCode[code])
	}
	if isExamining {
		a.Say("  The host is still examining its ledgers. The log and aergo status name those that take no writes.")
	}
}

// announceAlike names ledgers whose problems have the same code, with the cause and the next step of the first.
func announceAlike(a *command.Context, list []health.Problem) {
	first, named := list[0], list[:min(len(list), maxAnnounced)]
	places := strings.Join(slicesx.Map(named, func(p health.Problem) string { return p.Ledger }), ", ")
	if len(list) > len(named) {
		a.Say("%s No writes are possible to %s and %d more, which aergo status names.", a.Paint("33", "!"), places, len(list)-len(named))
	} else {
		a.Say("%s No writes are possible to %s.", a.Paint("33", "!"), places)
	}

	if first.Code == fault.RestoredFolder { // the error's own advice is for the folder of one ledger
		a.Say("  %s The folders were restored from a backup, or copied. First let the clones push what is missing here.", first.Code)
		a.Say("  Then, if no other host makes their blocks, run in the host's folder: aergo branch restore --all")
		return
	}
	a.Say("  %s", causeText(first))
	for next := range strings.Lines(first.Next) {
		a.Say("  %s", human.Clean(strings.TrimSpace(next)))
	}
}

// withoutPasswords removes the passwords of addresses from the causes of problems.
func withoutPasswords(list []health.Problem) []health.Problem {
	return slicesx.Map(list, func(p health.Problem) health.Problem {
		p.What = human.WithoutPasswords(p.What)
		return p
	})
}
