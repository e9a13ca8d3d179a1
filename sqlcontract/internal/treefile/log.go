package treefile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// A frame of SQLite's write-ahead log has a header and a page. The header has the number of the page, from 1; a field that is not zero
// in the last frame of a transaction; and the salt of the log's header.
const (
	frameHeaderSize = 24
	frameSize       = frameHeaderSize + sqlite.PageSize
)

// readLogHeader returns the header of the log of the file at path, or zero if the log is missing or empty.
func readLogHeader(path string) (header logHeader, err error) {
	info, err := statRegular(path + logSuffix)
	if errors.Is(err, os.ErrNotExist) || err == nil && info.Size() == 0 {
		return header, nil
	}
	if err != nil {
		return header, err
	}

	log, err := os.Open(path + logSuffix)
	if err != nil {
		return header, err
	}
	defer log.Close()
	_, err = io.ReadFull(log, header[:])
	return header, err
}

// readTransactions returns the pages, counted from 0, of each transaction in the log with this header. It leaves the checksums of frames
// to SQLite.
func readTransactions(path string, header logHeader) (transactions [][]int64, err error) {
	if header == (logHeader{}) {
		return nil, nil
	}
	log, err := os.Open(path + logSuffix)
	if err != nil {
		return nil, err
	}
	defer log.Close()

	salt := header[16:24]
	frame := make([]byte, frameHeaderSize)
	var pages []int64
	for at := int64(len(header)); ; at += frameSize {
		_, err := log.ReadAt(frame, at)
		if err != nil && err != io.EOF {
			return nil, err
		}
		if err == io.EOF || !bytes.Equal(frame[8:16], salt) {
			return transactions, nil
		}

		pages = append(pages, int64(binary.BigEndian.Uint32(frame))-1)
		if isCommit := binary.BigEndian.Uint32(frame[4:]) != 0; isCommit {
			transactions, pages = append(transactions, pages), nil
		}
	}
}

var errNothingToUndo = errors.New("the log has no transaction to undo")

// Undo removes up to n of the last transactions from the log of a file that is not open. It fails if the log has none. If a checkpoint
// has copied one of them, the file is refused later.
func Undo(path string, n int) error {
	header, err := readLogHeader(path)
	if err != nil {
		return err
	}
	transactions, err := readTransactions(path, header)
	if err != nil {
		return err
	}
	if len(transactions) == 0 {
		return errNothingToUndo
	}

	size := int64(len(header))
	for _, pages := range transactions[:max(0, len(transactions)-n)] {
		size += int64(len(pages)) * frameSize
	}
	return os.Truncate(path+logSuffix, size)
}
