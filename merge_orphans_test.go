package aergo_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/merge"
)

// A taskList has two sides whose commits a merge or a sync joins. The source has added task 8, and changed the title of task 9.
type taskList struct {
	t              *testing.T
	target, source *aergo.DB

	onTarget []string // a sync makes these writes while it resolves the title, so that they meet commits which are joined already
}

func newTaskList(t *testing.T, keyType string, bySync bool, resolve func(aergo.Conflict) aergo.Choice) (*taskList, func() error) {
	o := newTeamOffice(t)
	writeApp(o.DB, fmt.Sprintf(`CREATE TABLE task (id %s PRIMARY KEY, title TEXT, code TEXT UNIQUE);
		CREATE TABLE comment (id TEXT PRIMARY KEY, task %[1]s REFERENCES task (id) ON DELETE CASCADE);
		INSERT INTO task (id, title) VALUES (1, ''), (2, ''), (3, ''), (4, ''), (9, '');
		INSERT INTO comment VALUES ('old', 9)`, keyType))

	check(o.AcceptMergeRules(ctx, "app"))

	l := &taskList{t: t, target: o.DB}
	resolveAll := func(c aergo.Conflict) aergo.Choice {
		if c.Column != "title" {
			return resolve(c)
		}
		l.writeTarget()
		return c.TakeOurs()
	}
	if bySync {
		l.source = o.editor(resolveAll)
	} else {
		l.source = must(o.Branch(ctx, "draft"))
	}
	writeApp(l.source, "INSERT INTO task (id, title) VALUES (8, 'unrelated')")
	writeApp(l.source, "UPDATE task SET title = 'source' WHERE id = 9")
	if bySync {
		writeApp(l.target, "UPDATE task SET title = 'target' WHERE id = 9")
	}

	return l, func() error {
		if bySync {
			return errorOf(l.source.Sync(ctx))
		}
		l.writeTarget()
		return errorOf(l.target.Merge(ctx, "draft", resolveAll))
	}
}

func (l *taskList) writeTarget() {
	for _, statement := range l.onTarget {
		must(l.target.Database("app", "foreign_keys = ON").Exec(statement))
	}
	l.onTarget = nil
}

func (l *taskList) write(onSource bool, statement string) {
	if onSource {
		must(l.source.Database("app", "foreign_keys = ON").Exec(statement))
		return
	}
	l.onTarget = append(l.onTarget, statement)
}

func (l *taskList) want(tasks, comments string) {
	l.t.Helper()
	wantValue(l.t, l.target.Database("app"), tasks, "SELECT group_concat(id, ' ' ORDER BY id) FROM task")
	wantValue(l.t, l.target.Database("app"), comments, "SELECT group_concat(id || task, ' ' ORDER BY id) FROM comment")
}

// keepRow takes the side that has the row of a conflict, or the one that lacks it.
func keepRow(c aergo.Conflict, keeps bool) aergo.Choice {
	if (c.Ours != nil) == keeps {
		return c.TakeOurs()
	}
	return c.TakeTheirs()
}

func TestADeletionBesideANewChildGivesUpNoOtherWrite(t *testing.T) {
	tier.Slow(t)
	first := seed.New(t)
	for round := range uint64(tier.Rounds(1, 10)) {
		for _, bySync := range []bool{false, true} {
			t.Run(fmt.Sprintf("seed=%d,sync=%t", first+round, bySync), func(t *testing.T) {
				deleteBesideNewChildren(t, rand.New(rand.NewPCG(first+round, 0)), bySync)
			})
		}
	}
}

// deleteBesideNewChildren lets one side delete each of some tasks, on which the other side may comment.
func deleteBesideNewChildren(t *testing.T, random *rand.Rand, bySync bool) {
	keeps := map[string]bool{} // by task
	keyType := []string{"INTEGER", "TEXT"}[random.IntN(2)]
	l, bring := newTaskList(t, keyType, bySync, func(c aergo.Conflict) aergo.Choice {
		switch {
		case len(c.Writes) > 0:
			t.Errorf("the conflict is about whole transactions: %s", c)
			return aergo.Choice{}
		case c.Table == "app.task":
			return keepRow(c, keeps[fmt.Sprint(c.Key["id"])])
		}
		return keepRow(c, keeps[c.Key["id"].(string)[:1]])
	})

	var tasks, comments string
	for _, task := range []string{"1", "2", "3", "4"} {
		sourceDeletes := random.IntN(2) == 0
		l.write(sourceDeletes, "DELETE FROM task WHERE id = "+task)
		children := []string{"a", "b"}[:random.IntN(3)]
		keeps[task] = len(children) > 0 && random.IntN(2) == 0
		for _, child := range children {
			l.write(!sourceDeletes, fmt.Sprintf("INSERT INTO comment VALUES ('%s%s', %[1]s)", task, child))
			if keeps[task] {
				comments += task + child + task + " "
			}
		}
		if keeps[task] {
			tasks += task + " "
		}
	}
	if err := bring(); err != nil {
		t.Fatal(err)
	}
	l.want(tasks+"8 9", comments+"old9")
}

// A merge of the following writes goes by cell, and asks about the foreign key. A sync restates them, and asks about each row.

func TestAChildThatMovesToADeletedParentIsAConflictOfItsCell(t *testing.T) {
	tier.Slow(t)
	l, bring := newTaskList(t, "INTEGER", true, func(c aergo.Conflict) aergo.Choice {
		if c.Column == "task" {
			return c.Set(2)
		}
		return keepRow(c, false)
	})
	l.write(true, "UPDATE comment SET task = 1")
	l.write(false, "DELETE FROM task WHERE id = 1")
	check(bring())
	l.want("2 3 4 8 9", "old2")
}

func TestKeepingAChildWithoutItsParentGivesUpNoOtherWrite(t *testing.T) {
	tier.Slow(t)
	kept := []string{"app.comment"}
	l, bring := newTaskList(t, "INTEGER", true, func(c aergo.Conflict) aergo.Choice {
		if len(c.Writes) > 0 {
			t.Errorf("the conflict is about whole transactions: %s", c)
		}
		return keepRow(c, slices.Contains(kept, c.Table))
	})
	l.write(true, "DELETE FROM task WHERE id = 1")
	l.write(false, "INSERT INTO comment VALUES ('new', 1)")
	wantError(t, bring(), aergo.ErrConflict)

	kept = append(kept, "app.task")
	check(bring())
	l.want("1 2 3 4 8 9", "new1 old9")
}

func TestAResolverCannotLeaveOutJoinedCommits(t *testing.T) {
	tier.Slow(t)
	for _, actsOnSource := range []bool{false, true} {
		l, bring := newTaskList(t, "INTEGER", true, func(c aergo.Conflict) aergo.Choice {
			return c.TakeTheirs()
		})
		l.write(true, "UPDATE task SET code = 'x' WHERE id = 1")
		l.write(false, "UPDATE task SET code = 'x' WHERE id = 2")
		l.write(true, "DELETE FROM task WHERE id = 3")
		l.write(false, "INSERT INTO comment VALUES ('new', 3)")
		err := bring()
		wantError(t, err, aergo.ErrConflict)
		wantHint(t, err, "would give up unrelated writes")

		if actsOnSource {
			settleForRemote(l.source)
			check(bring())
			l.want("1 2 3 4 9", "new3 old9")
			continue
		}
		l.write(false, "UPDATE task SET code = 'y' WHERE id = 2")
		l.writeTarget()
		check(bring())
		l.want("1 2 3 4 8 9", "new3 old9")
	}
}

// settleForRemote decides all conflicts of a clone's waiting work against it.
func settleForRemote(clone *aergo.DB) {
	open := must(clone.Repository().Conflicts(ctx, clone.Key(), "main"))
	for len(open.Conflicts) > 0 {
		choice, _, err := open.Conflicts[0].Choose(merge.Ours, nil)
		check(err)
		open = must(clone.Repository().Settle(ctx, clone.Key(), "main", choice))
	}
}
