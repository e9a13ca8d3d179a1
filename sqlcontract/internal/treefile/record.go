package treefile

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// ChecksumSuffix follows the name of a database in that of its record.
const ChecksumSuffix = "-sum"

// A record describes one version of a file. On disk it has the fields of stamp, the header of the log, the checksums of the pages, and
// the checksum of all that. Numbers are big-endian.
type record struct {
	stamp
	log  logHeader // of the log that continues this version; zero for none
	sums []uint32  // by page
}

type logHeader = [sqlite.LogHeaderSize]byte

// A stamp tells cheaply whether a file may have changed.
type stamp struct {
	Place    place
	Size     int64
	Modified int64 // in nanoseconds since 1970
}

func stampOf(info os.FileInfo) stamp {
	return stamp{Place: placeOf(info), Size: info.Size(), Modified: info.ModTime().UnixNano()}
}

func checksum(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }

// emptySum returns the checksum of a page that was never written.
func emptySum() uint32 { return checksum(make([]byte, sqlite.PageSize)) }

// sumOf returns the checksum that a page must have.
func (r *record) sumOf(number int64) uint32 {
	if number >= int64(len(r.sums)) {
		return emptySum()
	}
	return r.sums[number]
}

// write saves the record of the file at path. It does not wait for the disk, since a torn record only costs the cache.
func (r *record) write(path string) error {
	data, err := binary.Append(nil, binary.BigEndian, r.stamp)
	if err != nil {
		return err
	}
	data = append(data, r.log[:]...)
	for _, sum := range r.sums {
		data = binary.BigEndian.AppendUint32(data, sum)
	}
	data = binary.BigEndian.AppendUint32(data, checksum(data))

	file, err := os.OpenFile(path+ChecksumSuffix, os.O_WRONLY|os.O_CREATE, 0o600) // with O_TRUNC, ext4 would flush the file
	if err != nil {
		return err
	}
	if _, err = file.Write(data); err == nil {
		err = file.Truncate(int64(len(data)))
	}
	return errors.Join(err, file.Close())
}

// readRecord reads the record of the file at path.
func readRecord(path string) (r record, err error) {
	if _, err := statRegular(path + ChecksumSuffix); err != nil {
		return r, err
	}
	data, err := os.ReadFile(path + ChecksumSuffix)
	if err != nil {
		return r, err
	}

	end := len(data) - crc32.Size
	isWhole := end >= binary.Size(r.stamp)+len(r.log) && end%crc32.Size == 0
	if !isWhole || binary.BigEndian.Uint32(data[end:]) != checksum(data[:end]) {
		return r, errUntrusted
	}

	at, err := binary.Decode(data, binary.BigEndian, &r.stamp)
	if err != nil {
		return r, err
	}
	at += copy(r.log[:], data[at:])
	r.sums = make([]uint32, (end-at)/crc32.Size)
	_, err = binary.Decode(data[at:end], binary.BigEndian, r.sums)
	return r, err
}

// statRegular is os.Lstat for a file that must be neither a link nor a device.
func statRegular(path string) (os.FileInfo, error) {
	info, err := os.Lstat(path)
	if err == nil && !info.Mode().IsRegular() {
		return nil, errUntrusted
	}
	return info, err
}
