package waiting

import (
	"cmp"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A DatedStep is a step with the time at which its author has made it.
type DatedStep struct {
	request.Step
	Created int64
}

// StepsOf returns steps without their times.
func StepsOf(dated []DatedStep) []request.Step {
	return slicesx.Map(dated, func(s DatedStep) request.Step { return s.Step })
}

// InOrderOfCreation joins the steps that have reached a block with those that wait.
func InOrderOfCreation(landed []DatedStep, waiting []request.Step) ([]request.Step, error) {
	if len(landed) == 0 {
		return waiting, nil
	}
	all := slices.Clone(landed)
	for _, step := range waiting {
		h, err := sqlcontract.DecodeHeader(step.Transactions[0].Data)
		if err != nil {
			return nil, err
		}
		all = append(all, DatedStep{step, h.Created})
	}
	slices.SortStableFunc(all, func(a, b DatedStep) int { return cmp.Compare(a.Created, b.Created) })
	return StepsOf(all), nil
}

// NeededSteps returns those of the landed steps that the waiting ones need, also through one another.
func NeededSteps(landed, waiting []request.Step) (needed []request.Step, err error) {
	isNeeded := map[sqlcontract.Once]bool{}
	for i, step := range slices.Backward(slices.Concat(landed, waiting)) {
		if i < len(landed) {
			h, err := sqlcontract.DecodeHeader(step.Transactions[0].Data)
			if err != nil {
				return nil, err
			}
			if !isNeeded[h.Once()] {
				continue
			}
			needed = append(needed, step)
		}

		needs, err := merge.NeedsOf(step.Transactions)
		if err != nil {
			return nil, err
		}
		maps.Copy(isNeeded, slicesx.Set(needs))
	}
	slices.Reverse(needed)
	return needed, nil
}

// SortLike gives the requests of some steps the order of these steps. The other requests keep their places.
func SortLike(steps []request.Step, list []request.Status) {
	positions := map[objectstore.Hash]int{}
	for i, st := range list {
		positions[st.ID] = i
	}
	var places []int
	var sorted []request.Status
	for _, step := range steps {
		if i, isListed := positions[step.ID]; isListed {
			places, sorted = append(places, i), append(sorted, list[i])
		}
	}

	slices.Sort(places)
	for i, place := range places {
		list[place] = sorted[i]
	}
}

// RequestsOf is request.InOrder for lists that will run on a block, but it keeps the order only within each of their queues. The joined
// commits of a plain database wait at the place of the first one. So they overtake the calls between them, whose fate they must not share.
func RequestsOf(l *ledger.Ledger, block objectstore.Hash, lists [][]sqlcontract.Transaction) (requests []request.Request, err error) {
	queues, err := queuesOf(l, block, lists)
	if err != nil {
		return nil, err
	}
	for _, queue := range queues {
		ordered, err := request.InOrder(queue)
		if err != nil {
			return nil, err
		}
		requests = append(requests, ordered...)
	}
	return requests, nil
}

// queuesOf divides lists into queues that do not depend on each other. Each plain database has its own, because its commits need only
// one another. All contracts share one. A list that belongs to two queues makes them one.
func queuesOf(l *ledger.Ledger, block objectstore.Hash, lists [][]sqlcontract.Transaction) ([][][]sqlcontract.Transaction, error) {
	const ofContracts = 0
	queueOf := map[string]int{}             // by the name of a contract or a plain database
	contracts := make([]string, len(lists)) // one of each list
	for i, members := range lists {
		for _, t := range members {
			h, err := sqlcontract.DecodeHeader(t.Data)
			if err != nil {
				return nil, err
			}
			if _, isKnown := queueOf[h.Contract]; !isKnown {
				isPlain, err := IsPlainAt(l, block, h.Contract)
				if err != nil {
					return nil, err
				}
				queueOf[h.Contract] = ofContracts
				if isPlain {
					queueOf[h.Contract] = len(queueOf)
				}
			}
			contracts[i] = cmp.Or(contracts[i], h.Contract)
			joinQueues(queueOf, queueOf[h.Contract], queueOf[contracts[i]])
		}
	}

	queues := make([][][]sqlcontract.Transaction, len(queueOf)+1)
	for i, members := range lists {
		queue := queueOf[contracts[i]]
		queues[queue] = append(queues[queue], members)
	}
	return queues, nil
}

// joinQueues gives two queues the lower one of their numbers, so that the queue of the contracts keeps its own.
func joinQueues(queueOf map[string]int, a, b int) {
	for name, queue := range queueOf {
		if queue == max(a, b) {
			queueOf[name] = min(a, b)
		}
	}
}
