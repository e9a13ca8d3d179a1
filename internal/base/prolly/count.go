package prolly

// CountRange returns how many entries Scan would visit, including those whose value was erased. It adds up the row counts of inner
// nodes, so it reads only the paths to the two ends of the range.
func (m *Map) CountRange(from, to []byte) (uint64, error) {
	top, err := m.root()
	if top == nil || err != nil {
		return 0, err
	}
	begin, err := m.countBelow(top, from)
	if err != nil {
		return 0, err
	}
	end := top.total
	if to != nil {
		if end, err = m.countBelow(top, to); err != nil {
			return 0, err
		}
	}
	return end - min(begin, end), nil
}

// countBelow counts the entries of a subtree whose keys are less than key.
func (m *Map) countBelow(n *node, key []byte) (count uint64, err error) {
	for {
		less, _ := n.seek(key)
		if n.level == 0 || less == 0 {
			return count + uint64(less), nil
		}
		for i := range less - 1 {
			count += n.rows(i)
		}
		if n, err = m.kid(n, less-1); err != nil {
			return 0, err
		}
	}
}
