package txlock

// RowWaiters returns how many owners wait for an item on a branch, and a channel that is closed when another owner begins to wait for one.
func (t *Table) RowWaiters(branch [32]byte) (n int, more <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, o := range t.queue {
		if o.wantsAs == claiming && o.wanted.Branch == branch {
			n++
		}
	}

	if t.moreWaiters == nil {
		t.moreWaiters = make(chan struct{})
	}
	return n, t.moreWaiters
}

// announceWaiter closes the channel of RowWaiters. The caller holds mu until it has joined the queue.
func (t *Table) announceWaiter() {
	if t.moreWaiters != nil {
		close(t.moreWaiters)
		t.moreWaiters = nil
	}
}
