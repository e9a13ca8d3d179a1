package edit

import (
	"context"
	"crypto"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/repo"
)

var errOutdated = fault.New(fault.MergeRequestOutdated, "Load the page again, and review its rows.", "nothing was signed, because the branch has changed since this page showed it")

// participant returns the person of a session.
func participant(s *gateway.Session) review.Participant {
	return review.OnServer(review.Server{Session: s, Queues: true})
}

// stepping returns the change that runs a step.
func stepping(step review.Step, summary signing.Summary) signing.Change {
	run := func(ctx context.Context, _ crypto.Signer) (signing.Result, error) {
		report, err := step.Run(ctx)
		return resultOfStep(report), err
	}
	return signing.Change{Summary: summary, Run: run}
}

func resultOfStep(report review.Report) signing.Result {
	if report.Waits {
		return signing.Result{Text: "Signed.", Warning: "It waits for the producer of the branch."}
	}
	return signing.Result{Text: resultText(report.Entry.Result), Transaction: jsonview.ID(report.Entry.Transaction)}
}

type openInput struct {
	comparison
	Title, Description string
}

// openRequest opens a merge request, or updates the author's open one.
func openRequest(ctx context.Context, s *gateway.Session, in openInput) (signing.Change, error) {
	opening := review.Opening{From: in.From, Into: in.Into, Title: in.Title, Description: in.Description, Head: in.Source}
	step, err := participant(s).Open(ctx, opening)
	if err != nil {
		return signing.Change{}, err
	}
	summary := in.describe("Open a merge request", false)
	if step.Number != 0 {
		summary.Title = fmt.Sprint("Update request ", step.Number)
	}
	summary.Fields = append(summary.Fields, filledIn(signing.Field{"Title", in.Title}, signing.Field{"Description", in.Description})...)
	run := func(ctx context.Context, _ crypto.Signer) (signing.Result, error) { return runOpening(ctx, step) }
	return signing.Change{Summary: summary, Run: run}, nil
}

// openRequestFor opens or updates the request for a branch that the same change has just written.
func openRequestFor(ctx context.Context, s *gateway.Session, from, into, title string) (signing.Result, error) {
	step, err := participant(s).Open(ctx, review.Opening{From: from, Into: into, Title: title})
	if err != nil {
		return signing.Result{}, err
	}
	return runOpening(ctx, step)
}

// runOpening runs a step, and leads to the page of its request.
func runOpening(ctx context.Context, step review.Step) (signing.Result, error) {
	report, err := step.Run(ctx)
	res := resultOfStep(report)
	if number := report.Request.Number; number != 0 {
		res.Page = fmt.Sprint("merge-requests/", number)
	}
	return res, err
}

// numbered is the input of a change of an existing merge request.
type numbered struct {
	Number int64 `json:",string"`
}

type commentInput struct {
	numbered
	Body, Path string
}

func commentOnRequest(ctx context.Context, s *gateway.Session, in commentInput) (signing.Change, error) {
	step, err := participant(s).Comment(ctx, in.Number, in.Body, in.Path)
	fields := filledIn(signing.Field{"Your comment", in.Body}, signing.Field{"About", in.Path})
	return stepping(step, signing.Summary{Title: fmt.Sprint("Comment on request ", in.Number), Fields: fields}), err
}

type changesInput struct {
	decision
	Body string
}

func requestChanges(ctx context.Context, s *gateway.Session, in changesInput) (signing.Change, error) {
	step, err := participant(s).RequestChanges(ctx, in.Number, in.seen(), in.Body)
	summary := signing.Summary{Title: fmt.Sprint("Ask for changes of request ", in.Number), Fields: []signing.Field{{"What should change", in.Body}}}
	return stepping(step, summary), err
}

func withdrawReview(ctx context.Context, s *gateway.Session, in decision) (signing.Change, error) {
	step, err := participant(s).WithdrawReview(ctx, in.Number)
	return stepping(step, signing.Summary{Title: fmt.Sprint("Withdraw your review of request ", in.Number)}), err
}

type closeInput struct {
	numbered
	Body string
}

// closeRequest returns the planner that ends a request without a merge.
func closeRequest(verb string, how mergerequest.Kind) signing.Planner {
	return signing.Typed(func(ctx context.Context, s *gateway.Session, in closeInput) (signing.Change, error) {
		step, err := participant(s).Close(ctx, in.Number, how, in.Body)
		summary := signing.Summary{Title: fmt.Sprint(verb, " request ", in.Number), Fields: filledIn(signing.Field{"Reason", in.Body})}
		return stepping(step, summary), err
	})
}

// decision is the input of an approval or a merge of a request.
type decision struct {
	numbered
	reviewed
	Message  string // of the merge
	Disclose bool
	Choices  []choiceInput
}

func (d decision) seen() review.Seen {
	return review.Seen{Subject: d.Source, Into: d.Into, Review: d.Review}
}

func approveRequest(ctx context.Context, s *gateway.Session, in decision) (signing.Change, error) {
	approval, err := participant(s).Approve(ctx, in.Number, in.seen())
	run := func(ctx context.Context, _ crypto.Signer) (signing.Result, error) {
		report, err := approval.Run(ctx, review.ApprovalOptions{})
		return resultOfStep(report), err
	}
	return signing.Change{Summary: in.describe(fmt.Sprint("Approve request ", in.Number), false), Run: run}, err
}

// finishRequest merges a request. If the preview has an effect to approve, the person approves that first.
func finishRequest(ctx context.Context, s *gateway.Session, in decision) (signing.Change, error) {
	merge, err := participant(s).Merge(ctx, in.Number, in.seen())
	if err != nil {
		return signing.Change{}, err
	}
	verb := "Merge"
	if !in.Effect.IsZero() {
		verb = "Approve and merge"
	}
	summary := in.describe(fmt.Sprint(verb, " request ", in.Number), in.Disclose)
	summary.Fields = append(summary.Fields, filledIn(signing.Field{"Message", in.Message})...)
	choices, err := readChoices(s, in.Into, in.Target, in.Choices, &summary)
	if err != nil {
		return signing.Change{}, err
	}
	stored, err := merge.StoredChoices()
	if err != nil {
		return signing.Change{}, err
	}
	summary.Fields = append(summary.Fields, describeStored(stored, newPlaceNamer(s.View.Ledger(), in.Into))...)

	o := review.MergeOptions{MergeOptions: repo.MergeOptions{Disclose: in.Disclose}, Message: in.Message, Choices: choices}
	run := func(ctx context.Context, _ crypto.Signer) (signing.Result, error) {
		report, err := merge.Run(ctx, o)
		if report.Waits {
			return signing.Result{Text: "Signed.", Warning: "Your merge is signed. It waits for an approval, or for the producer of " + in.Into + "."}, nil
		}
		return signing.Result{Text: "Done."}, in.withFurtherConflicts(s.View.Ledger(), err)
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

// filledIn returns the fields that have a value.
func filledIn(fields ...signing.Field) []signing.Field {
	return slices.DeleteFunc(fields, func(f signing.Field) bool { return f[1] == "" })
}
