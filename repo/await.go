package repo

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/request"
)

type awaitFunc = func(ctx context.Context, list []request.Request, answers []Answer) error

// confirm replaces the results of local trials by the producer's answers, as far as Options.Await gets them. trials[i] belongs to
// list[i], which is stored for the producer.
func (r *Repository) confirm(ctx context.Context, list []request.Request, trials ...*answer) error {
	if r.await == nil {
		return nil
	}
	answers := slices.Repeat([]Answer{{Waiting: true}}, len(list))
	if err := r.await(ctx, list, answers); err != nil {
		return err
	}
	for i, a := range answers {
		switch {
		case a.Waiting:
		case a.Err != nil:
			*trials[i] = answer{err: a.Err}
		default:
			*trials[i] = answer{a.Result, refusal(a.Receipt)}
		}
	}
	return nil
}
