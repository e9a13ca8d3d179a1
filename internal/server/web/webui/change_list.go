package webui

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/changelog"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// changeList is a part of the history for people. Programs get a Log.
type changeList struct {
	Branch     string
	EveryBlock bool
	Lines      []changeLine
	Graph      graph
	Next       string // value of the parameter from for the older changes
}

type changeLine struct {
	changelog.Line
	changelog.Sentence
}

// changeList describes up to lines changes, from the logHeads on. The URL parameter blocks=all adds the bookkeeping.
func (v *visit) changeList(branch, from string, lines int) (changeList, error) {
	list := changeList{Branch: branch, EveryBlock: v.Asked("blocks") == "all"}
	heads, err := v.changeHeads(branch, from, list.EveryBlock)
	if err != nil {
		return list, err
	}
	reader, err := v.changeReader()
	if err != nil {
		return list, err
	}
	found, err := reader.Page(v, changelog.Query{Heads: heads, Lines: lines, EveryBlock: list.EveryBlock})
	if err != nil {
		return list, err
	}

	var requests []mergerequest.Request
	if slices.ContainsFunc(found.Lines, func(l changelog.Line) bool { return len(l.Parents) > 1 }) {
		if requests, err = v.mergedRequests(); err != nil {
			return list, err
		}
	}
	words := v.words(requests)
	for _, line := range found.Lines {
		list.Lines = append(list.Lines, changeLine{line, words.Line(line)})
	}
	list.Graph = draw(found.Lines)
	list.Next = strings.Join(slicesx.Map(found.Next, objectstore.Hash.String), " ")
	return list, nil
}

// LatestChanges returns the recent changes for the front page.
func (v *visit) LatestChanges() (changeList, error) { return v.changeList("", "", recentLines) }

// changeHeads resolves the logHeads. Among all branches, it leaves out the one that has only the steps of merge requests.
func (v *visit) changeHeads(branch, from string, everyBlock bool) (heads []objectstore.Hash, err error) {
	names, err := v.logHeads(branch, from)
	if err != nil {
		return nil, err
	}
	if isOfAllBranches := branch == "" && from == "" && v.At() == ""; isOfAllBranches && !everyBlock {
		steps, err := v.headOfSteps()
		if err != nil {
			return nil, err
		}
		if i := slices.Index(names, steps); i >= 0 {
			names = slices.Delete(names, i, i+1)
		}
	}

	for _, name := range names {
		id, err := v.Resolve(name) // it fails for a block that the visitor may not read
		if err != nil {
			return nil, err
		}
		heads = append(heads, id)
	}
	return heads, nil
}

// headOfSteps returns the head of the branch of merge requests. It returns "" if there is none, or if that branch has other data too.
func (v *visit) headOfSteps() (string, error) {
	b, err := v.Branch(mergerequest.Branch)
	if err == nil {
		_, err = mergerequest.Open(v.served.Repository) // a restricted visitor cannot open them, but sees their branch
	}
	if err != nil {
		return "", unlessRefusal(err)
	}

	contracts, err := v.Contracts(b.Head.String())
	if err != nil {
		return "", err
	}
	if slices.ContainsFunc(contracts, func(c ledger.ContractInfo) bool { return c.Name != mergerequest.Contract }) {
		return "", nil
	}
	return b.Head.String(), nil
}

// mergedRequests returns the merged requests that the visitor can read.
func (v *visit) mergedRequests() ([]mergerequest.Request, error) {
	book, err := v.book()
	if book == nil {
		return nil, unlessRefusal(err) // the front page says why they cannot be read
	}
	all, err := book.List(v)
	return slices.DeleteFunc(all, func(q mergerequest.Request) bool { return q.State != string(mergerequest.Merged) }), err
}

// unlessRefusal returns only an error that is a failure of this server.
func unlessRefusal(err error) error {
	if fault.Of(err) != nil && !fault.Local(err) {
		return nil
	}
	return err
}

func (v *visit) changeReader() (*changelog.Reader, error) {
	return changelog.NewReader(v.Ledger, v.served.Repository.Ledger(), v.caches.blocks, v.reader)
}

// words returns the names that the visitor knows.
func (v *visit) words(requests []mergerequest.Request) changelog.Words {
	branchOf := func(block objectstore.Hash) string {
		if name := v.From(block.String()); name != short(block.String()) {
			return name
		}
		return ""
	}
	return changelog.Words{Person: v.Who, Table: v.TableLabel, BranchOf: branchOf, Requests: requests}
}

// Cause says who has changed a row with a transaction of a block, in the words of the history.
func (v *visit) Cause(block, transaction string) (changelog.Sentence, error) {
	key := [2]string{block, transaction}
	if known, ok := v.causes[key]; ok {
		return known, nil
	}

	blockID, err := objectstore.ParseHash(block)
	if err != nil {
		return changelog.Sentence{}, err
	}
	transactionID, err := objectstore.ParseHash(transaction)
	if err != nil {
		return changelog.Sentence{}, err
	}
	reader, err := v.changeReader()
	if err != nil {
		return changelog.Sentence{}, err
	}
	change, err := reader.Transaction(blockID, transactionID)
	if err != nil {
		return changelog.Sentence{}, err
	}

	if v.causes == nil {
		v.causes = map[[2]string]changelog.Sentence{}
	}
	v.causes[key] = v.words(nil).Cell(change)
	return v.causes[key], nil
}
