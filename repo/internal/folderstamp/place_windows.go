package folderstamp

import "fmt"

// spellMark returns the first three fields of a place.
func spellMark(path string) (string, error) {
	info, err := fileInformation(path)
	return fmt.Sprintf("%d %d-%d %d", info.VolumeSerialNumber, info.FileIndexHigh, info.FileIndexLow, info.CreationTime.Nanoseconds()), err
}
