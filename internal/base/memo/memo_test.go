package memo

import (
	"errors"
	"testing"
)

func TestMap(t *testing.T) {
	m := Map[int, int]{Limit: 3}
	for i := range 10 {
		if _, err := m.Do(i, func() (int, error) { return -1, errors.ErrUnsupported }); err == nil {
			t.Error("the error is lost")
		}
		for _, result := range []int{i, -1} {
			if got, _ := m.Do(i, func() (int, error) { return result, nil }); got != i || len(m.values) > m.Limit {
				t.Errorf("key %d has the value %d, among %d entries", i, got, len(m.values))
			}
		}
	}
}
