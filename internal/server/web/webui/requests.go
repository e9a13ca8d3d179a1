package webui

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// Waiting is a request that waits on this server.
type Waiting struct {
	jsonview.Request
	Branch   string   `json:"branch,omitempty"`
	Source   string   `json:"source,omitempty"`   // block that is to be merged, or approved
	From     string   `json:"from,omitempty"`     // the branch that ends with this block, or the beginning of its id
	Approved []string `json:"approved,omitempty"` // accounts that have approved the merge
	Lacks    int      `json:"missing_approvals,omitempty"`
	Producer string   `json:"producer"` // account that can run the request
}

// Requests is a part of the one list of requests.
type Requests struct {
	Requests []mergerequest.Request `json:"requests"`
	More     bool                   `json:"more"`

	Waiting []Waiting `json:"-"` // what waits, and belongs to no open merge request
}

// requestsPage is the list of requests. Its data has only those that wait for a signature or for their producer.
func requestsPage(v *visit) (page, error) {
	if !v.wantsData() {
		return mergeRequestsPage(v)
	}
	list, err := v.waiting()
	return page{name: "requests", Data: list, list: list}, err
}

// mergeRequestsPage lists the open merge requests, or with state=all all of them. The web page also has all else that waits.
func mergeRequestsPage(v *visit) (page, error) {
	all, err := v.mergeRequests()
	if err != nil {
		return page{}, err
	}
	list := slices.DeleteFunc(slices.Clone(all), func(q mergerequest.Request) bool { return v.Asked("state") != "all" && !q.IsOpen() })
	list = list[min(len(list), (v.Number()-1)*logLines):]
	part := Requests{Requests: append([]mergerequest.Request{}, list...)}
	part.More = shorten(&part.Requests, logLines) > 0

	if !v.wantsData() && v.Number() == 1 {
		if part.Waiting, err = v.waiting(); err != nil {
			return page{}, err
		}
		part.Waiting = slices.DeleteFunc(part.Waiting, func(w Waiting) bool { return slices.ContainsFunc(all, w.belongsTo) })
	}
	return page{name: "requests", Title: "Requests", Data: part}, nil
}

// mergeRequests returns all merge requests. Only for the web page, a ledger that cannot have any is no error.
func (v *visit) mergeRequests() ([]mergerequest.Request, error) {
	book, err := mergerequest.Open(v.repo)
	if errors.Is(err, mergerequest.ErrNoBook) && !v.wantsData() {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return book.List(v)
}

// belongsTo reports whether a waiting merge or approval is a step of an open merge request, whose page shows it.
func (w Waiting) belongsTo(q mergerequest.Request) bool {
	return q.IsOpen() && w.Source == q.Source && w.Branch == q.Into && w.Problem == ""
}

// waiting returns the requests that the visitor may see, the newest first.
func (v *visit) waiting() ([]Waiting, error) {
	list := []Waiting{}
	kept, err := request.Kept(v.Ledger)
	if err != nil {
		return nil, err
	}
	state, err := v.DD().Head()
	if err != nil {
		return nil, err
	}
	branches, err := v.Branches()
	if err != nil {
		return nil, err
	}
	for _, st := range slices.Backward(kept) {
		w := Waiting{Request: jsonview.RequestOf(st, v.Called), Branch: st.Branch}
		source := st.Merging().Source
		if st.Kind == "approval" {
			source = st.Approval().Approval.Source
		}
		w.Source = jsonview.ID(source)
		if st.Ran() || !v.concerns(st, w.Source) {
			continue
		}
		producer, err := st.Request.Producer(state)
		if err != nil {
			return nil, err
		}
		w.Producer, w.From = string(producer), short(w.Source)
		if i := slices.IndexFunc(branches, func(b ledger.Branch) bool { return b.Head == source }); i >= 0 {
			w.From = branches[i].Name
		}
		if st.Kind == "merge" && st.Branch != "" {
			by, missing, err := request.Approved(v.repo.Ledger(), st.Branch, source, st.Account)
			if err != nil {
				return nil, err
			}
			w.Approved, w.Lacks = jsonview.Accounts(by), missing
		}
		list = append(list, w)
	}
	return list, nil
}

// concerns tells whether the visitor may see a request: the visitor is its author, can sign it, or may read both its branch and
// its merge source.
func (v *visit) concerns(st request.Status, source string) bool {
	if v.Account != "" && slices.Contains(append([]objectstore.Account{st.Account}, append(st.Signed, st.Missing...)...), v.Account) {
		return true
	}
	if st.Branch == "" || source == "" {
		return st.Branch != ""
	}
	_, err := v.Resolve(source)
	return err == nil
}
