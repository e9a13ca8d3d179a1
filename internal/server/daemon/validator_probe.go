package daemon

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/objectstore"
)

// probeEvery is how often a validator asks whether the others are there.
const probeEvery = 3 * time.Second

// answering knows the validators that have taken the last message for them. It is safe for concurrent use.
type answering struct{ accounts gosync.Map }

func (a *answering) set(who objectstore.Account, answers bool) {
	if was, _ := a.accounts.Load(who); was != answers {
		a.accounts.Store(who, answers)
	}
}

func (a *answering) has(who objectstore.Account) bool {
	answers, _ := a.accounts.Load(who)
	return answers == true
}

// silent reports whether the last message for a validator has failed.
func (a *answering) silent(who objectstore.Account) bool {
	answers, _ := a.accounts.Load(who)
	return answers == false
}

// silentValidators names the validators of the directory that do not answer. It is only for aergo status, because this server is healthy.
func (o ledgerService) silentValidators() []health.Problem {
	const task = "reaching the validators of the directory"
	head, err := o.Ledger().DD().Head()
	if err != nil {
		return []health.Problem{health.Failure(task, err)}
	}
	var names []string
	for _, account := range head.Validators() {
		if o.answering.silent(account) {
			names = append(names, cmp.Or(o.Ledger().NameOf(account), string(account)))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []health.Problem{{
		Task: task, What: fmt.Sprintf("%s silent (%d of %d)", strings.Join(names, ", "), len(names), len(head.Validators())),
		Next: "Start their servers. Without a quorum, changes of rights wait.",
	}}
}

// probe sends empty messages to the other validators, until the transport ends.
func (v *validatorTransport) probe() {
	for {
		reconfigured := v.repo.Node(nil).Reconfigured()
		others, err := v.others()
		var again <-chan time.Time
		if len(others) > 0 || err != nil { // RunValidator reads the same, and logs the error
			again = time.After(probeEvery)
		}
		for _, account := range others {
			v.send(account, nil)
		}
		select {
		case <-again:
		case <-reconfigured:
			notify.Sleep(v.ctx, time.Second) // a burst of new branches shares one search
		case <-v.ctx.Done():
			return
		}
	}
}

func (v *validatorTransport) others() ([]objectstore.Account, error) {
	own, err := v.repo.Ledger().AccountFor(v.key)
	if err != nil {
		return nil, err
	}
	all, err := fellowValidators(v.repo, own)
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(a objectstore.Account) bool { return a == own }), err
}
