package repo
import ("context"; "github.com/aergo-git/aergo-git/request")
func (r *Repository) finalOutcomes(ctx context.Context, list []request.Request) ([]outcome, error) { panic("") }
