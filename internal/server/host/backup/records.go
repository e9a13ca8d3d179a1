package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

const (
	// Magic begins every backup of a host, of any version.
	Magic = "aergo-host-backup "
	// firstLine names the version. All that follows it is compressed.
	firstLine = Magic + "1\n"
)

// kind is the first byte of a record.
type kind byte

const (
	kindStart     kind = 'S' // start
	kindFolder    kind = 'D' // pathRecord
	kindFile      kind = 'F' // pathRecord
	kindBytes     kind = 'B' // of the last file
	kindLedger    kind = 'L' // ledgerStart
	kindEntry     kind = 'K' // length of the key (2), key, value
	kindPart      kind = 'P' // kind of object (1), bytes
	kindLedgerEnd kind = 'E' // ledgerEnd
	kindChecksum  kind = 'Z' // SHA-256 of all records before it
)

type start struct {
	Created time.Time `json:"created"`
}

// pathRecord names a file or folder. Inside a ledger, the path is relative to the ledger's folder.
type pathRecord struct {
	Path       string `json:"path"`
	Executable bool   `json:"executable,omitempty"`
}

type ledgerStart struct {
	Path  string `json:"path"`            // below the host's folder
	Place string `json:"place,omitempty"` // of a deleted ledger
}

type ledgerEnd struct {
	Error        string `json:"error,omitempty"`         // why the records of the ledger must be discarded
	DamagedParts int    `json:"damaged_parts,omitempty"` // of files; they are left out
	MissingFiles int    `json:"missing_files,omitempty"` // whose contents the host lacked
	Store        string `json:"store,omitempty"`         // the bucket to which the ledger was attached
}

// recordWriter writes a backup. After an error, all its methods return that error.
type recordWriter struct {
	compressor *zstd.Encoder
	checksum   hash.Hash
	err        error
}

func newRecordWriter(to io.Writer) (*recordWriter, error) {
	if _, err := io.WriteString(to, firstLine); err != nil {
		return nil, err
	}
	compressor, err := zstd.NewWriter(to, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(window))
	if err != nil {
		return nil, err
	}
	return &recordWriter{compressor: compressor, checksum: sha256.New()}, nil
}

// write writes a record, whose content may be in several pieces.
func (w *recordWriter) write(k kind, content ...[]byte) error {
	size := 0
	for _, piece := range content {
		size += len(piece)
	}

	w.writeBytes(binary.BigEndian.AppendUint32([]byte{byte(k)}, uint32(size)))
	for _, piece := range content {
		w.writeBytes(piece)
	}
	return w.err
}

func (w *recordWriter) writeBytes(data []byte) {
	if w.err == nil {
		w.checksum.Write(data)
		_, w.err = w.compressor.Write(data)
	}
}

func (w *recordWriter) writeJSON(k kind, v any) error {
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return w.write(k, data)
}

// WriteEntry implements repo.SnapshotWriter.
func (w *recordWriter) WriteEntry(e objectstore.Entry) error {
	return w.write(kindEntry, binary.BigEndian.AppendUint16(nil, uint16(len(e.Key))), e.Key, e.Value)
}

// WritePart implements repo.SnapshotWriter.
func (w *recordWriter) WritePart(k objectstore.Kind, data []byte) error {
	return w.write(kindPart, []byte{byte(k)}, data)
}

// finish writes the checksum, without which nobody accepts the backup.
func (w *recordWriter) finish() error {
	if err := w.write(kindChecksum, w.checksum.Sum(nil)); err != nil {
		return err
	}
	return w.compressor.Close()
}

// recordReader reads a backup. It stands at one record.
type recordReader struct {
	kind    kind
	content []byte // valid until next

	source       *sourceReader
	decompressor *zstd.Decoder
	buffer       bytes.Buffer
	checksum     hash.Hash
}

// sourceReader keeps the error of a reader, so that a failure of the disk or the network is not taken for damage.
type sourceReader struct {
	from io.Reader
	err  error
}

func (s *sourceReader) Read(p []byte) (int, error) {
	n, err := s.from.Read(p)
	if err != nil && err != io.EOF {
		s.err = err
	}
	return n, err
}

// newRecordReader returns a reader that stands before the first record. The caller closes it.
func newRecordReader(from io.Reader) (*recordReader, error) {
	r := &recordReader{source: &sourceReader{from: from}, checksum: sha256.New()}
	buffered := bufio.NewReaderSize(r.source, pieceSize)
	line := make([]byte, len(firstLine))
	if _, err := io.ReadFull(buffered, line); err != nil {
		return nil, r.readError(err)
	}
	if !bytes.HasPrefix(line, []byte(Magic)) {
		return nil, fault.New(fault.UnsupportedFormat, "To make one, run in the folder of the host: aergo bundle create FILE", "this is not the backup of a host")
	}
	if string(line) != firstLine {
		return nil, fault.Unknown("format of a host's backup", fmt.Sprintf("%q", bytes.TrimSpace(line[len(Magic):])))
	}

	var err error
	r.decompressor, err = zstd.NewReader(buffered, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(window))
	return r, err
}

func (r *recordReader) close() { r.decompressor.Close() }

// next reads a record. If that is the checksum, it compares it, and checks that nothing follows.
func (r *recordReader) next() error {
	var head [5]byte
	if _, err := io.ReadFull(r.decompressor, head[:]); err != nil {
		return r.readError(err)
	}
	size := binary.BigEndian.Uint32(head[1:])
	if size > maxRecord {
		return damaged("a record has %d bytes", size)
	}

	r.buffer.Reset()
	if _, err := io.CopyN(&r.buffer, r.decompressor, int64(size)); err != nil { // the buffer grows only as bytes arrive
		return r.readError(err)
	}
	r.kind, r.content = kind(head[0]), r.buffer.Bytes()
	if r.kind == kindChecksum {
		return r.checkEnd()
	}
	r.checksum.Write(head[:])
	r.checksum.Write(r.content)
	return nil
}

func (r *recordReader) checkEnd() error {
	if !bytes.Equal(r.content, r.checksum.Sum(nil)) {
		return damaged("its checksum is wrong")
	}
	_, err := io.ReadFull(r.decompressor, make([]byte, 1))
	switch {
	case err == nil:
		return damaged("it goes on after its checksum")
	case err != io.EOF:
		return r.readError(err)
	}
	return nil
}

// decode reads the JSON of the current record.
func (r *recordReader) decode(into any) error {
	if len(r.content) > maxDescription {
		return damaged("a description has %d bytes", len(r.content))
	}
	decoder := json.NewDecoder(bytes.NewReader(r.content))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return damaged("a description cannot be read: %v", err)
	}
	return nil
}

// entry returns the entry of the current record.
func (r *recordReader) entry() (objectstore.Entry, error) {
	if len(r.content) < 2 {
		return objectstore.Entry{}, damaged("an entry has no key")
	}
	keySize, rest := int(binary.BigEndian.Uint16(r.content)), r.content[2:]
	if keySize > len(rest) {
		return objectstore.Entry{}, damaged("an entry is shorter than its key")
	}
	return objectstore.Entry{Key: rest[:keySize], Value: rest[keySize:]}, nil
}

// unexpected is the error for a record at a position where it cannot be.
func (r *recordReader) unexpected() error {
	return damaged("it has an unexpected record of kind %q", rune(r.kind))
}

func (r *recordReader) readError(err error) error {
	switch {
	case fault.Shown(r.source.err) != nil:
		return r.source.err
	case r.source.err != nil:
		return fault.New(fault.FileAccess, "", "the backup cannot be read: %w", r.source.err)
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return damaged("it is cut off")
	}
	return damaged("%v", err)
}

func damaged(why string, args ...any) error {
	return fault.New(fault.VerificationFailed, "Copy the file again, or use another backup.", "the backup is damaged: "+why, args...)
}
