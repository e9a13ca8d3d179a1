//go:build !linux && !darwin

package treefile

import "os"

func placeOf(os.FileInfo) place { return place{} }
