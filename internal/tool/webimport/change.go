package webimport

import (
	"cmp"
	"context"
	"crypto"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// plan describes an import for the dialog in which it is signed.
func (s *server) plan(ctx context.Context, session *gateway.Session, in choices) (signing.Change, error) {
	target, err := edit.NewTarget(session, in.Branch)
	if err != nil {
		return signing.Change{}, err
	}
	u, err := s.uploads.find(session, in.Upload)
	if err != nil {
		return signing.Change{}, err
	}
	file, err := s.prepare(ctx, session, u, in)
	if err != nil {
		return signing.Change{}, errorForPage(err)
	}
	in.Message = cmp.Or(strings.TrimSpace(in.Message), "Import "+u.name)

	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		o := in.loadOptions()
		o.Key, o.Charge = key, session.Upload
		o.Progress = func(done int64) { u.percent.Store(100 * done / file.Rows()) } // Prepare refuses a file without rows
		defer u.percent.Store(0)
		var loaded importer.Loaded
		warning, err := target.Write(key, func(r *repo.Repository) (err error) {
			loaded, err = file.Load(ctx, r.WithMessage(in.Message), o)
			return err
		})
		if err != nil {
			return signing.Result{}, stopped(ctx, err)
		}
		if loaded.Waits {
			warning = strings.TrimSpace(warning + " The producer of the branch has not answered yet, and can still refuse the import.")
		}
		if loaded.Forgotten != nil {
			warning = strings.TrimSpace(warning + " Your answers could not be remembered for the next file.")
		}
		return signing.Result{Text: outcome(loaded) + ".", Warning: warning}, nil
	}
	return signing.Change{Summary: summarize(file, in), Run: run}, nil
}

func summarize(file *importer.File, in choices) signing.Summary {
	s := signing.Summary{Title: "Import " + file.Draft.From, Fields: []signing.Field{{"Branch", in.Branch}, {"Message", in.Message}}}
	deleted := 0
	for _, t := range file.Draft.Tables {
		name := edit.TableName(file.Draft.Contract, t.Name)
		if t.Exists {
			s.Fields = append(s.Fields, signing.Field{"Table", name})
		} else {
			columns := slicesx.Map(t.Columns, func(c importer.Column) string { return c.Name + " " + c.Described() })
			s.Fields = append(s.Fields, []signing.Field{{"New table", name}, {"Columns", strings.Join(columns, ", ")}, {"Key", strings.Join(t.Key, ", ")}}...)
		}
		s.Fields = append(s.Fields, signing.Field{"Rows", effect(t)})
		deleted += len(t.Plan.Removed)
	}
	if file.Change != nil {
		s.Fields = append(s.Fields, signing.Field{"Contract", describePlan(file.Change.Plan)})
	}
	if deleted > 0 {
		s.Warning = "This deletes " + rows(int64(deleted)) + " that the file does not have."
	}
	return s
}

// describePlan returns the plan of a deploy without the actions that only follow their tables. An import changes no others.
func describePlan(plan sqlcontract.Plan) string {
	follows := func(e sqlcontract.PlanEntry) bool {
		return e.Class == sqlcontract.PlanSafe && strings.HasPrefix(e.What, "action ")
	}
	if others := slices.DeleteFunc(slices.Clone(plan.Entries), follows); len(others) > 0 {
		plan.Entries = others
	}
	return strings.TrimSpace(plan.String())
}

// stopped explains an import that has failed.
func stopped(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		err = fault.New(fault.TooManyRequests, "Divide the file, or import it with the command aergo import.", "nothing was imported, because the import takes too long")
	}
	return errorForPage(err)
}
