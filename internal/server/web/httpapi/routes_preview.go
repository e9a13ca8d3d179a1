package httpapi

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/aergo-git/aergo-git/internal/base/portable"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// previewRoutes adds the routes for the databases of pull requests, see package preview. They are for tokens, like calls.
func previewRoutes(api huma.API) {
	type named struct {
		Name string `path:"name" example:"pr-41"`
	}
	addRoute(api, "POST", "/previews/{name}", "preview", "Create a preview database for a pull request", func(_ context.Context, c *call, in *named) (jsonview.Branch, error) {
		b, err := preview.Make(c.Repository, c.Producer, c.client.Signer, in.Name)
		return jsonview.BranchOf(b), err
	})
	addRoute(api, "POST", "/previews/{name}/{contract}", "preview-deploy", "Deploy a contract to a preview database", func(ctx context.Context, c *call, in *struct {
		Name     string `path:"name" example:"pr-41"`
		Contract string `path:"contract" example:"shop"`
		RawBody  []byte `contentType:"text/plain" doc:"source of the contract"`
	}) (out jsonview.Result, err error) {
		rec, err := preview.May(c.Repository, c.Account, in.Name)
		if err != nil {
			return out, err
		}
		on, source := string(rec.Name), portable.Source(string(in.RawBody))
		if k, info, err := c.Repository.Ledger().Contract(on, in.Contract); err == nil && portable.Source(k.Source) == source {
			return jsonview.Result{Contract: in.Contract, Version: info.Version, Status: "unchanged", Changes: []jsonview.Row{}}, nil
		}
		res, err := c.Node(nil).Deploy(ctx, preview.Producer(c.Repository, c.Producer, c.client.Signer, on), on, in.Contract, source) // a node has a time limit
		return jsonview.ResultOf(res), err
	})
	addRoute(api, "DELETE", "/previews/{name}", "preview-end", "Delete a preview database", func(_ context.Context, c *call, in *named) (Ended, error) {
		return Ended{preview.Folder + in.Name}, preview.Delete(c.Repository, c.Account, in.Name)
	})
}

// mayPreview reports whether the client's token may use one of these routes. An application may create and delete previews. It may not deploy
// here, because the owner's key signs that.
func (c *call) mayPreview(operation string) bool {
	return c.client.May("*", "*") == nil || c.client.HasSchema && operation != "preview-deploy"
}
