package csvfile

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/transform"
)

// The encodings that a byte order mark announces.
const (
	markedUTF8  = "UTF-8 with a byte order mark"
	markedUTF16 = "UTF-16"
	markedUTF32 = "UTF-32"
)

// decode returns the text of a file without its byte order mark, and the encoding that the mark announces, if any.
// It converts UTF-16 to UTF-8, and leaves all other bytes unchanged.
func decode(from io.Reader) (text io.Reader, encoding string, err error) {
	in := bufio.NewReader(from)
	head, err := in.Peek(4)
	if err != nil && err != io.EOF {
		return nil, "", err
	}
	marked := func(mark string) bool {
		if !bytes.HasPrefix(head, []byte(mark)) {
			return false
		}
		_, _ = in.Discard(len(mark)) // these bytes are in the buffer
		return true
	}
	switch {
	case marked("\xef\xbb\xbf"):
		return in, markedUTF8, nil
	case marked("\xff\xfe\x00\x00"), marked("\x00\x00\xfe\xff"):
		return in, markedUTF32, nil
	case marked("\xff\xfe"):
		return transform.NewReader(in, strictUTF16{order: binary.LittleEndian}), markedUTF16, nil
	case marked("\xfe\xff"):
		return transform.NewReader(in, strictUTF16{order: binary.BigEndian}), markedUTF16, nil
	}
	return in, "", nil
}

var errUTF16 = errors.New("its UTF-16 is damaged: a character is incomplete")

// strictUTF16 converts UTF-16 to UTF-8. It fails where the decoder of golang.org/x/text writes U+FFFD.
type strictUTF16 struct {
	transform.NopResetter
	order binary.ByteOrder
}

// Transform implements transform.Transformer.
func (d strictUTF16) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	for len(src)-read >= 2 {
		char, size := rune(d.order.Uint16(src[read:])), 2
		if utf16.IsSurrogate(char) {
			if size = 4; len(src)-read < size {
				break
			}
			if char = utf16.DecodeRune(char, rune(d.order.Uint16(src[read+2:]))); char == utf8.RuneError {
				return written, read, errUTF16
			}
		}
		if len(dst)-written < utf8.RuneLen(char) {
			return written, read, transform.ErrShortDst
		}
		written += utf8.EncodeRune(dst[written:], char)
		read += size
	}
	switch {
	case read == len(src):
		return written, read, nil
	case atEOF:
		return written, read, errUTF16
	}
	return written, read, transform.ErrShortSrc
}
