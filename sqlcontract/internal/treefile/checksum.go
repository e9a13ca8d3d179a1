// Package treefile looks after the SQLite files of a working tree and their checksums.
package treefile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
)

// ChecksumSuffix follows the name of a database in that of its checksum.
//
// SQLite has no checksums. With a damaged file it would compute wrong results, which signed blocks
// would keep for ever. So a closed file gets a checksum in a file beside it, and only a file with a
// valid checksum is opened. An open file has no checksum, so after a crash the file is rebuilt.
//
// The checksum has 8 bytes of size and 4 of CRC-32C, big-endian. It protects against accidents
// only: anybody who can write the file can write the checksum, too.
const ChecksumSuffix = "-sum"

// logSuffixes are the suffixes of files that SQLite keeps beside an open database.
var logSuffixes = []string{"-wal", "-shm", "-journal"}

var errNoChecksum = errors.New("the file was changed after it was closed, or was never closed")

// sum computes the content of the checksum file.
func sum(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	crc := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	n, err := io.CopyBuffer(struct{ io.Writer }{crc}, struct{ io.Reader }{f}, make([]byte, 1<<20))
	if err != nil {
		return nil, err
	}
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, uint64(n)), crc.Sum32()), nil
}

// WriteChecksum writes the checksum of a closed file. It writes none while another connection keeps the
// log, because the file will change again.
func WriteChecksum(path string) error {
	if _, err := os.Stat(path + "-wal"); err == nil {
		return nil
	}
	s, err := sum(path)
	if err == nil {
		err = os.WriteFile(path+ChecksumSuffix, s, 0o600)
	}
	if err != nil {
		return fmt.Errorf("closing the working tree's file %s: %w", path, err)
	}
	return nil
}

// ConsumeChecksum checks the checksum of a file before it is opened, and removes the checksum.
func ConsumeChecksum(path string) error {
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() {
		return errors.Join(errNoChecksum, err)
	}
	for _, suffix := range logSuffixes { // SQLite would read rows from the log that the checksum does not cover
		if _, err := os.Lstat(path + suffix); !errors.Is(err, os.ErrNotExist) {
			return errors.Join(errNoChecksum, err)
		}
	}
	want, err := os.ReadFile(path + ChecksumSuffix)
	if errors.Is(err, os.ErrNotExist) {
		return errNoChecksum
	}
	if err != nil {
		return err
	}
	got, err := sum(path)
	if err != nil {
		return err
	}
	if string(got) != string(want) {
		return errNoChecksum
	}
	return os.Remove(path + ChecksumSuffix)
}

// Remove deletes a database with its log, but no file that only has the same prefix.
func Remove(path string) error {
	var first error
	for _, suffix := range append([]string{ChecksumSuffix, ""}, logSuffixes...) {
		if err := os.Remove(path + suffix); err != nil && !errors.Is(err, os.ErrNotExist) && first == nil {
			first = err
		}
	}
	return first
}
