package repo

import (
	"context"

	"github.com/aergo-git/aergo-git/request"
)

// FinalAnswers returns the outcomes of finalOutcomes as answers.
func (r *Repository) FinalAnswers(ctx context.Context, list ...request.Request) ([]Answer, error) {
	outcomes, err := r.finalOutcomes(ctx, list)
	answers := make([]Answer, len(outcomes))
	for i := range outcomes {
		outcomes[i].copyTo(&answers[i])
	}
	return answers, err
}
