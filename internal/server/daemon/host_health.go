package daemon

import (
	"cmp"
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
)

const (
	// maxNamedLedgers is how many of the ledgers that cannot take writes a check or the metrics name.
	maxNamedLedgers = 20
	// examineTimeout is how long the start message waits for a host to examine its ledgers. Clients are served meanwhile.
	examineTimeout = 3 * time.Second
)

func (m hostService) unwritable() (list []health.Problem) {
	for _, found := range m.KnownProblems() {
		p := health.Failure("taking writes", found.Err)
		p.Ledger, p.Code = found.Place, cmp.Or(p.Code, fault.LocalFailure)
		list = append(list, p)
	}
	return list
}

// problemsAtStart returns the ledgers that cannot take writes. isPartial says that the host has not examined all of them yet.
func (m hostService) problemsAtStart() (list []health.Problem, isPartial bool) {
	select {
	case <-m.Examined():
	case <-time.After(examineTimeout):
		isPartial = true
	}
	return m.unwritable(), isPartial
}

// measure counts the ledgers that cannot take writes, and names the first ones. A label for each ledger would have no bound.
func (m hostService) measure(_ *server, g gauges) error {
	list := m.unwritable()
	g.set("aergo_host_unwritable_ledgers", "Ledgers that cannot take writes, open or not.", float64(len(list)))
	for _, p := range list[:min(len(list), maxNamedLedgers)] {
		g.set("aergo_host_unwritable_ledger", "1 for each of the first of those ledgers.", 1, "ledger", "code", p.Ledger, p.Code)
	}
	return nil
}

// unwritableLines names the first ledgers that cannot take writes, for the response of a check.
func unwritableLines(list []health.Problem) (lines []string) {
	for i, p := range list {
		if i == maxNamedLedgers {
			return append(lines, fmt.Sprintf("and %d more", len(list)-i))
		}
		lines = append(lines, fmt.Sprintf("%s takes no writes: %s", p.Ledger, p.Code))
	}
	return lines
}
