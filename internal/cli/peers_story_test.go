package cli

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

const (
	storyPeers     = 12
	actionsInRound = 2
)

// popularNames are the names that everybody gives their branches.
var popularNames = []string{"fix", "prices", "test"}

var lostPopularName = regexp.MustCompile(`there is no branch(, tag or block)? "?(` + strings.Join(popularNames, "|") + `)\b`)

// TestTwelvePeers lets twelve people work at the same time, each with a real server. Between the rounds, servers stop, are killed and come
// back at other addresses, and the network splits in two. Afterwards all must have the same branches, and every acknowledged row.
func TestTwelvePeers(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	first := seed.New(t)
	s := &peerStory{peerNetwork: newPeerNetwork(t), random: rand.New(rand.NewPCG(first, 0))}
	s.found(storyPeers, func(*networkPeer) []string { return nil })
	for i, p := range s.peers {
		s.people = append(s.people, &storyPerson{networkPeer: p, story: s, random: rand.New(rand.NewPCG(first, uint64(i+1)))})
	}

	s.round()
	for _, i := range s.random.Perm(2) {
		[]func(){s.withoutSome, s.partitioned}[i]()
	}
	s.round()
	s.eventually(s.agree)
	s.eventually(s.hasAllRows)
	s.anyPerson().must("verify", "--full")
}

type peerStory struct {
	*peerNetwork
	random  *rand.Rand
	people  []*storyPerson
	numbers atomic.Int64 // given to rows and names so far
}

// storyPerson works on their newest branch, and on main.
type storyPerson struct {
	*networkPeer
	story  *peerStory
	random *rand.Rand

	current  string              // the id of that branch; empty while main is the current one
	rows     map[string][]string // that their branches must have, by id
	mainRows []string
}

func (s *peerStory) anyPerson() *storyPerson { return s.people[s.random.IntN(len(s.people))] }

// round lets all people whose servers run act at the same time.
func (s *peerStory) round() {
	var working sync.WaitGroup
	for _, p := range s.people {
		if p.server != nil {
			working.Go(p.work)
		}
	}
	working.Wait()
	if s.t.Failed() {
		s.t.FailNow()
	}
}

// withoutSome plays a round without three servers, of which the origin often is one. They come back without being told where the others are.
func (s *peerStory) withoutSome() {
	stopped := s.random.Perm(storyPeers)[:3]
	if !slices.Contains(stopped, 0) && s.random.IntN(2) == 0 {
		stopped[0] = 0
	}
	s.eventually(s.knowEachOther)
	for _, i := range stopped {
		s.peers[i].stop([]os.Signal{os.Interrupt, os.Kill}[s.random.IntN(2)])
	}
	s.round()
	for _, i := range stopped {
		s.peers[i].start("--gossip-key", s.gossipKey())
	}
}

// partitioned plays a round in which the origin and some others have another gossip key and other addresses, so that neither group
// reaches the other.
func (s *peerStory) partitioned() {
	s.eventually(s.knowEachOther)
	apart := []*networkPeer{s.peers[0]}
	for _, i := range s.random.Perm(storyPeers - 1)[:3+s.random.IntN(4)] {
		apart = append(apart, s.peers[i+1])
	}
	for _, p := range apart {
		p.stop(os.Interrupt)
	}
	otherKey := filepath.Join(s.dir, "other.key")
	apart[0].start("--gossip-key", otherKey)
	for _, p := range apart[1:] {
		p.start("--gossip-key", otherKey, "--join", apart[0].Join)
	}
	s.round()

	for _, p := range apart {
		p.stop(os.Interrupt)
		p.start("--gossip-key", s.gossipKey())
	}
}

func (p *storyPerson) work() {
	for range actionsInRound {
		actions := []func() error{p.startBranch, p.writeMain}
		if p.current != "" {
			actions = append(actions, p.writeBranch, p.writeBranch, p.renameBranch, p.deleteBranch, p.mergeColleague)
		}
		if err := actions[p.random.IntN(len(actions))](); err != nil {
			p.t.Errorf("%s: %v", p.name, err)
			return
		}
	}
}

// try runs a command. It fails unless that succeeds, or is refused with one of some codes.
func (p *storyPerson) try(args []string, refusals ...string) (isDone bool, err error) {
	r := p.run(args...)
	for range 2 { // a contested branch may get its alias, or its name back, during a command. That then stops, and is repeated
		if r.status != 0 && lostPopularName.MatchString(r.stderr) {
			r = p.run(args...)
		}
	}
	if r.status != 0 && !slices.ContainsFunc(refusals, func(code string) bool { return strings.Contains(r.stderr, code) }) {
		return false, fmt.Errorf("aergo %s:\n%s%s", strings.Join(args, " "), r.stdout, r.stderr)
	}
	return r.status == 0, nil
}

func (p *storyPerson) newNumber() string { return strconv.FormatInt(p.story.numbers.Add(1), 10) }

// anyName returns a popular name, or a new one.
func (p *storyPerson) anyName() string {
	if p.random.IntN(3) == 0 {
		return "topic" + p.newNumber()
	}
	return popularNames[p.random.IntN(len(popularNames))]
}

func (p *storyPerson) branches() (list []jsonview.Branch, err error) {
	r := p.ask("branch", "--json")
	if err := json.Unmarshal([]byte(r.stdout), &list); err != nil || r.status != 0 {
		return nil, fmt.Errorf("%s: aergo branch: %s", p.name, r.stderr)
	}
	return list, nil
}

func (p *storyPerson) currentBranch() (jsonview.Branch, error) {
	list, err := p.branches()
	return slicesx.Find(list, func(b jsonview.Branch) bool { return b.Current }), err
}

func (p *storyPerson) startBranch() error {
	isMade, err := p.try([]string{"switch", "-c", p.anyName(), "main~0"}, fault.BranchChanged)
	if err != nil {
		return err
	}
	if !isMade {
		if _, err := p.try([]string{"switch", "-c", "topic" + p.newNumber(), "main~0"}); err != nil {
			return err
		}
	}
	b, err := p.currentBranch()
	if err != nil {
		return err
	}
	if p.rows == nil {
		p.rows = map[string][]string{}
	}
	p.current = b.ID
	return p.writeBranch()
}

func (p *storyPerson) writeBranch() error {
	id := p.newNumber()
	if _, err := p.try([]string{"sql", fmt.Sprintf("INSERT INTO item VALUES (%s, '%s')", id, p.name)}); err != nil {
		return err
	}
	p.rows[p.current] = append(p.rows[p.current], id)
	return p.push()
}

// push shares the current branch. Like a person, it renames the branch if its name is taken.
func (p *storyPerson) push() error {
	isPushed, err := p.whenConnected([]string{"push", "-u"}, fault.BranchNameTaken)
	if err != nil || isPushed {
		return err
	}
	if _, err := p.try([]string{"branch", "-m", "topic" + p.newNumber()}); err != nil {
		return err
	}
	return p.push()
}

// whenConnected is try for a command that needs a peer. It repeats the command while the server has none, as after its start.
func (p *storyPerson) whenConnected(args []string, refusals ...string) (isDone bool, err error) {
	for began := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		isDone, err = p.try(args, refusals...)
		isAlone := err != nil && !strings.Contains(err.Error(), "stands in") &&
			(strings.Contains(err.Error(), "does not answer") || strings.Contains(err.Error(), fault.NoRemote))
		if !isAlone || time.Since(began) > settleTimeout {
			return isDone, err
		}
	}
}

func (p *storyPerson) renameBranch() error {
	isRenamed, err := p.try([]string{"branch", "-m", p.anyName()}, fault.BranchChanged)
	if err != nil || !isRenamed {
		return err
	}
	return p.push()
}

// deleteBranch gives the branch a name of its own first, because a popular one may change at any moment.
func (p *storyPerson) deleteBranch() error {
	name := "done" + p.newNumber()
	if _, err := p.try([]string{"branch", "-m", name}); err != nil {
		return err
	}
	if err := p.push(); err != nil {
		return err
	}
	if _, err := p.whenConnected([]string{"push", "--delete", name}); err != nil {
		return err
	}
	delete(p.rows, p.current)
	p.current = ""
	if _, err := p.try([]string{"switch", "main"}); err != nil {
		return err
	}
	_, err := p.try([]string{"branch", "-D", name})
	return err
}

func (p *storyPerson) mergeColleague() error {
	list, err := p.branches()
	if err != nil {
		return err
	}
	list = those(list, func(b jsonview.Branch) bool { return !b.Current && !b.Registered })
	if len(list) == 0 {
		return nil
	}
	if _, err := p.try([]string{"merge", list[p.random.IntN(len(list))].Head}); err != nil {
		return err
	}
	return p.push()
}

func (p *storyPerson) writeMain() error {
	id := p.newNumber()
	if _, err := p.try([]string{"sql", fmt.Sprintf("INSERT INTO item VALUES (%s, '%s')", id, p.name), "--branch", "main"}); err != nil {
		return err
	}
	p.mainRows = append(p.mainRows, id)
	return nil
}

// agree fails unless all have the same names and heads, of main and of exactly the branches that nobody has deleted.
func (s *peerStory) agree() error {
	count := 1
	for _, p := range s.people {
		count += len(p.rows)
	}
	var first []string
	for i, p := range s.people {
		list, err := p.branches()
		if err != nil {
			return err
		}
		lines := slicesx.Map(list, func(b jsonview.Branch) string { return fmt.Sprintf("%s=%.7s@%.7s", b.Name, b.ID, b.Head) })
		if i == 0 {
			first = lines
		}
		if !slices.Equal(lines, first) || len(lines) != count {
			return fmt.Errorf("there should be %d branches.\n%s has %v\n%s has %v\n%s", count, s.people[0].name, first, p.name, lines, p.ask("sync").stdout)
		}
	}
	return nil
}

// hasAllRows fails unless all agree, and each person's rows are in the replica of another.
func (s *peerStory) hasAllRows() error {
	for i, p := range s.people {
		witness := s.people[(i+1)%len(s.people)]
		list, err := witness.branches()
		if err != nil {
			return err
		}
		for _, b := range list {
			wanted := p.rows[b.ID]
			if b.Name == "main" {
				wanted = p.mainRows
			}
			if len(wanted) == 0 {
				continue
			}
			rows, err := witness.column("SELECT id FROM item", "--at", b.Head)
			if err != nil {
				return err
			}
			if lost := those(wanted, func(id string) bool { return !slices.Contains(rows, id) }); len(lost) > 0 {
				return fmt.Errorf("branch %s lacks the rows %v of %s:\n%s%s", b.Name, lost, p.name, p.ask("request").stdout, p.ask("sync").stdout)
			}
		}
	}
	return s.agree()
}
