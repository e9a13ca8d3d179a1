package txlock

import (
	"context"
	"sync"
	"time"
)

// A Task is background work that moves the heads of branches, such as a merge or a sync. It travels in a context. Each of its steps pauses
// the writers of a branch, and the pause lasts for the next step too, if that comes soon. So a task that waits for the network or for a
// person stops no writer for long.
type Task struct {
	// IsAwaited is set for a task on which writers depend, and reports whether one waits for it now. Then, and after [Timeout], its pause
	// begins although transactions are open.
	IsAwaited func() bool
	// Exempts reports whether the task leaves the writers of a branch alone. It may be nil.
	Exempts func(branch [32]byte) bool

	mu     sync.Mutex // guards the following fields; it is taken before Table.mu
	pauses []*pause
	steps  int         // that are running
	lapse  *time.Timer // ends the pauses; nil while a step runs
}

type taskKey struct{}

// BeginTask returns a context with a new task. If ctx has a task already, that one goes on, and end does nothing.
func BeginTask(ctx context.Context) (_ context.Context, end func()) {
	if TaskOf(ctx) != nil {
		return ctx, func() {}
	}
	task := new(Task)
	return task.Context(ctx), task.Resume
}

// Context returns a context for more work of the task.
func (task *Task) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, taskKey{}, task)
}

// WithoutTask returns a context for work that is no part of the task of ctx.
func WithoutTask(ctx context.Context) context.Context {
	return context.WithValue(ctx, taskKey{}, nil)
}

// TaskOf returns the task of a context, or nil.
func TaskOf(ctx context.Context) *Task {
	task, _ := ctx.Value(taskKey{}).(*Task)
	return task
}

// Pause begins a step of the context's task. It waits until no transaction writes on a branch, and then keeps all writers out except the
// task itself, until [Idle] after endStep. It fails after [Timeout], or with the context.
//
// Without a task it does nothing, because the caller may be a writer that holds locks.
func (t *Table) Pause(ctx context.Context, branch [32]byte) (endStep func(), err error) {
	task := TaskOf(ctx)
	if task == nil || task.Exempts != nil && task.Exempts(branch) {
		return func() {}, nil
	}
	if task.beginStep(t, branch) {
		return task.endStep, nil
	}

	p, err := t.awaitPause(ctx, task, branch)
	if err != nil {
		return nil, err
	}
	task.mu.Lock()
	defer task.mu.Unlock()
	task.pauses = append(task.pauses, p)
	task.countStep()
	return task.endStep, nil
}

// beginStep begins a step if the task has paused the branch already.
func (task *Task) beginStep(t *Table, branch [32]byte) (hasBegun bool) {
	task.mu.Lock()
	defer task.mu.Unlock()
	for _, p := range task.pauses {
		if p.table == t && p.branch == branch {
			task.countStep()
			return true
		}
	}
	return false
}

func (task *Task) countStep() {
	task.steps++
	task.cancelLapse()
}

func (task *Task) endStep() {
	task.mu.Lock()
	task.steps--
	task.mu.Unlock()
	task.ResumeAfter(Idle)
}

func (task *Task) cancelLapse() {
	if task.lapse != nil {
		task.lapse.Stop()
		task.lapse = nil
	}
}

// ResumeAfter ends the task's pauses after some time, unless a step is running or begins before that. The task may be nil.
func (task *Task) ResumeAfter(d time.Duration) {
	if task == nil {
		return
	}
	task.mu.Lock()
	defer task.mu.Unlock()
	if task.steps > 0 {
		return
	}

	task.cancelLapse()
	var lapse *time.Timer
	lapse = time.AfterFunc(d, func() {
		task.mu.Lock()
		defer task.mu.Unlock()
		if task.lapse == lapse {
			task.endPauses()
		}
	})
	task.lapse = lapse
}

// Resume ends the task's pauses now, unless a step is running. The task may be nil, and can go on afterwards.
func (task *Task) Resume() {
	if task == nil {
		return
	}
	task.mu.Lock()
	defer task.mu.Unlock()
	if task.steps == 0 {
		task.endPauses()
	}
}

func (task *Task) endPauses() {
	task.cancelLapse()
	for _, p := range task.pauses {
		p.end()
	}
	task.pauses = nil
}
