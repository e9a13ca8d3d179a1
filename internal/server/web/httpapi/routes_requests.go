package httpapi

import (
	"cmp"
	"context"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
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
	book, err := mergerequest.Open(c.view)
	if err != nil {
		return mergerequest.Report{}, err
	}
	book.Careful = true // as on the page of the request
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
	book, err := mergerequest.Open(c.view)
	if err != nil {
		return none, err
	}
	call, number, err := book.Ask(ctx, c.Account, in.Body.From, cmp.Or(in.Body.Into, string(branch.Main)), in.Body.Title, in.Body.Description)
	if err != nil {
		return none, err
	}
	if err := c.client.May(call.Contract, call.Action); err != nil {
		return none, err
	}
	if err := book.May(none, mergerequest.Opened, c.Account); err != nil {
		return none, err
	}
	if err := c.PublishOwn(in.Body.From); err != nil {
		return none, err
	}
	return c.addEntry(ctx, number, call)
}

func commentOnRequest(ctx context.Context, c *call, in *struct {
	RequestNumber
	Body struct {
		Text string `json:"text" minLength:"1"`
		Row  string `json:"row,omitempty" doc:"the row that the comment is about" example:"shop.item[tea]"`
	} `nameHint:"Comment"`
}) (none mergerequest.Request, err error) {
	book, err := mergerequest.Open(c.view)
	if err != nil {
		return none, err
	}
	q, err := book.Get(ctx, in.Number)
	if err != nil {
		return none, err
	}
	call, err := book.Comment(q, in.Body.Text, in.Body.Row)
	if err != nil {
		return none, err
	}
	return c.addEntry(ctx, q.Number, call)
}

// addEntry commits a call that adds an entry to a request, and returns the request. A number of 0 is that which the call returns.
func (c *call) addEntry(ctx context.Context, number int64, call repo.Call) (none mergerequest.Request, err error) {
	result, err := c.Commit(ctx, call)
	if err != nil {
		return none, err
	}
	if rows := result.Receipt.Rows; len(rows) > 0 {
		number, _ = rows[0][0].(int64)
	}
	book, err := mergerequest.Open(c.view)
	if err != nil {
		return none, err
	}
	return book.Get(ctx, number)
}
