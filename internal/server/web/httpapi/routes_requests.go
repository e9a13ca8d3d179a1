package httpapi

import (
	"cmp"
	"context"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/objectstore"
)

// RequestNumber is the parameter that names a merge request.
type RequestNumber struct {
	Number int64 `path:"number" example:"1"`
}

// requestRoutes adds the routes with which a program proposes changes, and takes part in their review.
func requestRoutes(api huma.API) {
	addRoute(api, "POST", "/branches", "create-branch", "Create a branch for a token", createBranch)
	addRoute(api, "GET", "/merge-requests", "merge-requests", "List the merge requests, newest first", listRequests)
	addRoute(api, "POST", "/merge-requests", "open-merge-request", "Open a merge request", openRequest)
	addRoute(api, "GET", "/merge-requests/{number}", "merge-request", "Get a merge request with a preview of its merge", showRequest)
	addRoute(api, "POST", "/merge-requests/{number}/comments", "comment-merge-request", "Comment on a merge request", commentOnRequest)
	addRoute(api, "POST", "/merge-requests/{number}/approvals", "approve-merge-request", "Approve a merge request", approveRequest)
	addRoute(api, "POST", "/merge-requests/{number}/merge", "merge-merge-request", "Merge a merge request", mergeRequest)
	addRoute(api, "POST", "/merge-requests/{number}/close", "close-merge-request", "Withdraw or refuse a merge request", closeRequest)
}

func createBranch(_ context.Context, c *call, in *struct {
	Body struct {
		Name string `json:"name" minLength:"1" example:"bot/prices"`
		From string `json:"from,omitempty" doc:"revision (default: the head of main)"`
	} `nameHint:"NewBranch"`
}) (out jsonview.Branch, err error) {
	if err := c.client.May("", "*"); err != nil {
		return out, err
	}
	l := c.view.Ledger()
	name, err := branch.ParseName(in.Body.Name)
	if err != nil {
		return out, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return out, err
	}
	if err := l.MayWrite(state, c.Account, branch.Record{Name: name}); err != nil { // only then may the client learn that the name is taken
		return out, err
	}
	from, err := l.Resolve(cmp.Or(in.Body.From, string(branch.Main)))
	if err != nil {
		return out, err
	}

	if c.Upload != nil {
		if err := c.Upload(0); err != nil {
			return out, err
		}
	}
	if err := preview.MakeOwn(c.Repository, c.client.Signer, string(name), from.String()); err != nil {
		return out, err
	}
	made, err := l.Branch(string(name))
	return jsonview.BranchOf(made), err
}

func listRequests(ctx context.Context, c *call, in *struct {
	All bool `query:"all" doc:"also list those that are merged, refused or withdrawn"`
}) ([]mergerequest.Request, error) {
	book, err := mergerequest.Open(c.view)
	if err != nil {
		return nil, err
	}
	list, err := book.List(ctx)
	list = slices.DeleteFunc(list, func(q mergerequest.Request) bool { return !in.All && !q.IsOpen() })
	return append([]mergerequest.Request{}, list...), err
}

func showRequest(ctx context.Context, c *call, in *RequestNumber) (mergerequest.Report, error) {
	book, err := review.ServedBook(c.Session.Ledger, c.view)
	if err != nil {
		return mergerequest.Report{}, err
	}
	return book.Report(ctx, in.Number, nil)
}

func openRequest(ctx context.Context, c *call, in *struct {
	Body struct {
		From        string `json:"from" minLength:"1" doc:"the branch with the changes" example:"bot/prices"`
		Into        string `json:"into,omitempty" doc:"target branch (default: main)"`
		Title       string `json:"title,omitempty" doc:"(default: the name of the branch)"`
		Description string `json:"description,omitempty"`
	} `nameHint:"NewMergeRequest"`
}) (none mergerequest.Request, err error) {
	w := in.Body
	step, err := c.participant().Open(ctx, review.Opening{From: w.From, Into: w.Into, Title: w.Title, Description: w.Description})
	if err != nil {
		return none, err
	}
	report, err := step.Run(ctx)
	return report.Request, err
}

func commentOnRequest(ctx context.Context, c *call, in *struct {
	RequestNumber
	Body struct {
		Text string `json:"text" minLength:"1"`
		Row  string `json:"row,omitempty" doc:"the row that the comment is about" example:"shop.item[tea]"`
	} `nameHint:"Comment"`
}) (none mergerequest.Request, err error) {
	step, err := c.participant().Comment(ctx, in.Number, in.Body.Text, in.Body.Row)
	if err != nil {
		return none, err
	}
	report, err := step.Run(ctx)
	return report.Request, err
}

func closeRequest(ctx context.Context, c *call, in *struct {
	RequestNumber
	Body struct {
		State  string `json:"state" enum:"withdrawn,refused" doc:"withdrawn: by its author; refused: by an account that may merge it"`
		Reason string `json:"reason,omitempty"`
	} `nameHint:"Closing"`
}) (none mergerequest.Request, err error) {
	step, err := c.participant().Close(ctx, in.Number, mergerequest.Kind(in.Body.State), in.Body.Reason)
	if err != nil {
		return none, err
	}
	report, err := step.Run(ctx)
	return report.Request, err
}

// Reviewed names what a client has reviewed.
type Reviewed struct {
	Source string `json:"source" pattern:"^[0-9a-f]{64}$" doc:"the field merge.source of the request that you have reviewed"`
}

func approveRequest(ctx context.Context, c *call, in *struct {
	RequestNumber
	Body Reviewed
}) (none mergerequest.Request, err error) {
	seen, err := c.admitDecision("approve", in.Body)
	if err != nil {
		return none, err
	}
	approval, err := c.participant().Approve(ctx, in.Number, seen)
	if err != nil {
		return none, err
	}
	report, err := approval.Run(ctx, review.ApprovalOptions{})
	return report.Request, err
}

func mergeRequest(ctx context.Context, c *call, in *struct {
	RequestNumber
	Body struct {
		Reviewed
		Message string `json:"message,omitempty" doc:"text that explains the merge (default: the number and the title)"`
	} `nameHint:"Decision"`
}) (none mergerequest.Request, err error) {
	seen, err := c.admitDecision("finish", in.Body.Reviewed)
	if err != nil {
		return none, err
	}
	merge, err := c.participant().Merge(ctx, in.Number, seen)
	if err != nil {
		return none, err
	}
	report, err := merge.Run(ctx, review.MergeOptions{Message: in.Body.Message})
	return report.Request, err
}

// admitDecision fails unless the client is a bot that may record its decision with an action, and returns what it has seen. The token of
// an application is a writer of main, and must not become a reviewer by that.
func (c *call) admitDecision(action string, w Reviewed) (seen review.Seen, err error) {
	if !c.client.Proposes {
		return seen, fault.New(fault.PermissionDenied, "An admin can make a token for a bot: aergo token new NAME --propose", "this token cannot approve or merge")
	}
	if err := c.client.May(mergerequest.Contract, action); err != nil {
		return seen, err
	}
	if c.Upload != nil { // a host takes the write lease
		if err := c.Upload(0); err != nil {
			return seen, err
		}
	}
	seen.Subject, err = objectstore.ParseHash(w.Source)
	return seen, err
}

func (c *call) participant() review.Participant {
	return review.OnServer(review.Server{Session: c.Session})
}
