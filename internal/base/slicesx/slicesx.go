// Package slicesx has what package slices lacks.
package slicesx

import "slices"

// Map returns the result of fn for each element. It never returns nil, so an empty result is [] in JSON.
func Map[T, U any](list []T, fn func(T) U) []U {
	made := make([]U, len(list))
	for i, v := range list {
		made[i] = fn(v)
	}
	return made
}

// Set returns a map that is true for the elements. It never returns nil.
func Set[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, v := range list {
		set[v] = true
	}
	return set
}

// Find returns the first element for which is returns true, or the zero value.
func Find[T any](list []T, is func(T) bool) (found T) {
	if i := slices.IndexFunc(list, is); i >= 0 {
		return list[i]
	}
	return found
}

// Sum adds up a number for each element.
func Sum[T any](list []T, of func(T) int) (sum int) {
	for _, x := range list {
		sum += of(x)
	}
	return sum
}
