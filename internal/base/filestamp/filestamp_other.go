//go:build !linux && !darwin

package filestamp

func stampOf(string) Stamp { return Stamp{} }
