package gitbridge

import (
	"cmp"
	"context"
	"crypto"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// ref is a name that Git shows.
type ref struct {
	name   string
	id     ID     // of the commit, or of an annotated tag
	commit ID     // to which the tag points
	to     string // of HEAD: the branch
	block  objectstore.Hash
}

// refs returns the refs for a reader: HEAD first, then branches and tags. heads has the branches that the reader may read. key
// signs heads, or is nil.
func (g *Projection) refs(ctx context.Context, r *repo.Repository, heads []sync.Head, key crypto.Signer) ([]ref, error) {
	return g.refsWith(ctx, r, heads, key, false)
}

// refsWith is refs. With wholeDirectory, a tag has the blocks of the directory that the commits lack, so the other tags can rely on them.
func (g *Projection) refsWith(ctx context.Context, r *repo.Repository, heads []sync.Head, key crypto.Signer, wholeDirectory bool) ([]ref, error) {
	var list []ref
	add := func(name string, block objectstore.Hash) (*ref, error) {
		commit, err := g.Commit(ctx, block)
		list = append(list, ref{name: name, id: commit, commit: commit, block: block})
		return &list[len(list)-1], err
	}
	for _, h := range heads {
		if _, err := add("refs/heads/"+h.Name, h.Block); err != nil {
			return nil, err
		}
		if len(h.Statement) == 0 {
			continue
		}
		signed, err := g.signedTag(ctx, h)
		if err != nil {
			return nil, err
		}
		own, err := g.headTag(ctx, r, h, key, wholeDirectory)
		if err != nil {
			return nil, err
		}
		for _, tag := range []headTag{signed, own} { // of two with one name, the first stays
			if tag.Name == "" { // there is none yet
				continue
			}
			f, err := add("refs/tags/"+tag.Name, tag.Block)
			if err != nil {
				return nil, err
			}
			f.id = tag.ID
		}
	}
	tags, err := g.tags(heads, wholeDirectory)
	if err != nil {
		return nil, err
	}
	for _, t := range tags {
		if ok, err := g.reached(t.Block, heads); err != nil {
			return nil, err
		} else if !ok { // it names a block of another branch, or one that is not in this replica
			continue
		}
		f, err := add("refs/tags/"+t.Name, t.Block)
		if err == nil {
			f.id, err = g.tag(textOfTag(f.commit, t))
		}
		if err != nil {
			return nil, err
		}
	}
	if wholeDirectory { // last, so that it has all that the other tags need
		f, isNeeded, err := g.directoryTag(ctx, heads)
		if err != nil {
			return nil, err
		}
		if isNeeded {
			list = append(list, f)
		}
	}
	list = withoutClashes(list)
	if i := slices.IndexFunc(list, func(f ref) bool { return ledgerName(f.name) == "refs/heads/main" }); i >= 0 {
		head := list[i]
		head.name, head.to = "HEAD", head.name
		list = slices.Insert(list, 0, head)
	}
	return list, nil
}

// clashSuffix is appended to a ref that is a path prefix of other refs: Git cannot have both eu and eu/dev, so eu becomes eu/_. No
// name in a ledger has this suffix.
const clashSuffix = "/_"

func ledgerName(ref string) string { return strings.TrimSuffix(ref, clashSuffix) }

// withoutClashes sorts refs, and renames those that would clash in Git.
func withoutClashes(list []ref) []ref {
	folders := map[string]bool{}
	for _, f := range list {
		for i, c := range f.name {
			if c == '/' {
				folders[f.name[:i]] = true
			}
		}
	}
	for i, f := range list {
		if folders[f.name] {
			list[i].name += clashSuffix
		}
	}
	slices.SortStableFunc(list, func(a, b ref) int { return cmp.Compare(a.name, b.name) })
	return slices.CompactFunc(list, func(a, b ref) bool { return a.name == b.name }) // a user's tag may be named head/main/3
}

// tags returns the tags of the directory. Without wholeDirectory, these are only those that the commits of the heads prove: a later tag
// appears with the commit of the next block.
func (g *Projection) tags(heads []sync.Head, wholeDirectory bool) ([]dd.Tag, error) {
	newest, err := g.newestDirectory(heads)
	if err != nil || newest.ID.IsZero() {
		return nil, err
	}
	state, err := g.ledger.DD().Head()
	if err == nil && !wholeDirectory {
		state, err = g.ledger.DD().At(newest.ID)
	}
	if err != nil {
		return nil, err
	}
	return state.Tags()
}

func (g *Projection) reached(block objectstore.Hash, heads []sync.Head) (bool, error) {
	for _, h := range heads {
		if ok, err := g.ledger.History().IsAncestor(block, h.Block); ok || err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return ok, err
		}
	}
	return false, nil
}

// tagText gives an annotated tag. Its tagger has no name: a later name would change the tag.
func tagText(commit ID, name string, by objectstore.Account, seconds int64, message string) []byte {
	return fmt.Appendf(nil, "object %s\ntype commit\ntag %s\ntagger %s <%s> %d +0000\n\n%s\n", commit, name, by, by, seconds, message)
}

func textOfTag(commit ID, t dd.Tag) []byte {
	return tagText(commit, t.Name, t.Tagger, t.Time/1000, escapeText(t.Message, 0))
}

// textOfHead gives the annotated tag of a head. w is the head statement.
func textOfHead(commit ID, branch string, w headStatement) []byte {
	return tagText(commit, nameOfHead(branch, w.Number), w.Producer, w.Time/1000, fmt.Sprintf("Head of %s\n\nLedger: %s\nBlock: %s\nStatement: %s\nSeal: %s", branch, w.Ledger, w.Block,
		base64.StdEncoding.EncodeToString(w.data), base64.StdEncoding.EncodeToString(w.seal)))
}

// headTags is the ref prefix of the tags that vouch for heads.
const headTags = "refs/tags/head/"

func nameOfHead(branch string, number uint64) string {
	return fmt.Sprintf("head/%s/%d", branch, number)
}

// tag stores an annotated tag.
func (g *Projection) tag(text []byte) (ID, error) {
	id, _, err := g.objects.put(kindTag, text, ID{})
	return id, err
}

// signedEvery is how often the producer of a branch signs its head for Git.
const signedEvery = time.Minute

// headTag is the most recent tag of a branch's head.
type headTag struct {
	ID
	Name  string
	Block objectstore.Hash
	Time  int64 // at which it was made, in ms
}

// headTag returns an annotated tag that vouches for a head and all its ancestors, such as head/main/1204. The tag has the head
// statement and, if key is the producer's key, a signature. r passes a signed tag on to other replicas.
func (g *Projection) headTag(ctx context.Context, r *repo.Repository, h sync.Head, key crypto.Signer, wholeDirectory bool) (t headTag, err error) {
	branch := objectstore.Sum(objectstore.KindBranch, h.Descriptor)
	data, err := g.objects.get('h', branch[:])
	if err == nil && data != nil {
		err = json.Unmarshal(data, &t)
	}
	if err == nil && !t.Block.IsZero() {
		if ok, err2 := g.reached(t.Block, []sync.Head{h}); err2 != nil || !ok { // the branch went on from an older block
			t, err = headTag{}, err2
		}
	}
	if err != nil {
		return t, err
	}
	st, err := dd.DecodeStatement(h.Statement)
	if err != nil || t.Block == st.Block {
		return t, err
	}
	b, err := g.ledger.History().Read(st.Block)
	if err != nil {
		return t, err
	}
	isNeeded := b.Branch != branch // only the statement makes a block of another branch the head
	now := g.ledger.Now().UnixMilli()
	if !isNeeded && now < t.Time+signedEvery.Milliseconds() {
		return t, nil
	}
	isProven, err := g.proves(st)
	if err != nil {
		return t, err
	}
	if !isProven && !(isNeeded && wholeDirectory && b.Ledger == st.Ledger) {
		return t, nil
	}

	commit, err := g.Commit(ctx, st.Block)
	if err != nil {
		return t, err
	}
	if key != nil {
		state, err := g.ledger.DD().Head()
		if err != nil {
			return t, err
		}
		if by, _, err := state.Signer(nil, key); err != nil || by != st.Producer {
			key = nil
		}
	}
	t = headTag{Name: nameOfHead(h.Name, st.Number), Block: st.Block, Time: now}
	text := textOfHead(commit, h.Name, headStatement{st, h.Statement, h.Seal})
	if key != nil {
		signature, err := sign.SignText(key, sign.GitNamespace, text)
		if err != nil {
			return t, err
		}
		text = append(text, signature...)
	}
	if t.ID, err = g.tag(text); err != nil || !isProven { // a reader without the whole directory must not get it
		return t, err
	}
	if key != nil {
		if err := r.Node(nil).KeepGitTag(branch, text); err != nil {
			return t, err
		}
	}
	if data, err = json.Marshal(t); err != nil {
		return t, err
	}
	return t, g.objects.set('h', branch[:], data)
}

// replacedHeadTags returns the blocks of those ids that are earlier head tags of the branches in refs. A newer tag can replace one
// between the moment at which a client lists the refs and its request for the objects.
func (g *Projection) replacedHeadTags(ids []ID, refs []ref) (map[ID]objectstore.Hash, error) {
	tagged := map[ID]objectstore.Hash{}
	for _, id := range ids {
		text, err := g.objects.tagText(id)
		if err != nil {
			return nil, err
		}
		w, err := headStatementIn(text)
		if err != nil || w.data == nil { // it is no head tag
			continue
		}

		at := slices.IndexFunc(refs, func(f ref) bool {
			branch, isBranch := strings.CutPrefix(ledgerName(f.name), "refs/heads/")
			return isBranch && strings.Contains(text, "\ntype commit\ntag "+nameOfHead(branch, w.Number)+"\n")
		})
		if at < 0 {
			continue
		}
		isReached, err := g.reached(w.Block, []sync.Head{{Block: refs[at].block}})
		if err != nil {
			return nil, err
		}
		if isReached {
			tagged[id] = w.Block
		}
	}
	return tagged, nil
}

// signedTag returns the tag that the producer has signed, if one came with the head and fits the commits of this replica. It does
// not fit after an erasure, for example.
func (g *Projection) signedTag(ctx context.Context, h sync.Head) (t headTag, err error) {
	w, err := headStatementIn(string(h.GitTag))
	if err != nil || w.Branch != objectstore.Sum(objectstore.KindBranch, h.Descriptor) {
		return t, nil
	}
	if ok, err := g.reached(w.Block, []sync.Head{h}); err != nil || !ok {
		return t, err
	}
	name := nameOfHead(h.Name, w.Number)
	if err := g.checkHeadTag(ctx, h.Name, w, h.GitTag); fault.IsLocalFailure(err) {
		return t, err
	} else if err != nil {
		return t, nil
	}
	id, err := g.tag(h.GitTag)
	return headTag{ID: id, Name: name, Block: w.Block}, err
}

// proves tells whether the commit of a head contains the directory block that authorizes the producer. If the directory has
// changed since, only the commit of the next block contains it.
func (g *Projection) proves(st dd.Statement) (bool, error) {
	b, err := g.ledger.History().Read(st.Block)
	if err != nil || b.Ledger != st.Ledger {
		return false, err
	}
	part, err := g.ledger.PartOf(b.Ledger)
	if err != nil {
		return false, err
	}
	has, err := part.Directory.Block(b.Directory)
	if err != nil {
		return false, err
	}
	names, err := part.Directory.Block(st.Directory)
	return err == nil && names.Number <= has.Number, err
}
