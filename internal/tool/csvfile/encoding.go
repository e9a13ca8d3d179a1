package csvfile

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/transform"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/tool/importoption"
)

// IsEncoding tells whether Decode knows an encoding. The names are those that browsers know.
func IsEncoding(name string) bool { return canonical(name) != "" }

func canonical(name string) string {
	e, err := htmlindex.Get(cmp.Or(map[string]string{"cp949": "euc-kr", "cp932": "shift_jis", "latin-1": "latin1"}[name], name))
	if err == nil {
		name, err = htmlindex.Name(e)
	}
	if err != nil {
		return ""
	}
	return name
}

// announced returns the encoding that the first bytes of a file show, or "", and the length of its byte order mark.
func announced(head []byte) (encoding string, mark int) {
	for _, m := range [][2]string{{"\xef\xbb\xbf", "utf-8"}, {"\xff\xfe\x00\x00", "utf-32"}, {"\x00\x00\xfe\xff", "utf-32"}, {"\xff\xfe", "utf-16le"}, {"\xfe\xff", "utf-16be"}} {
		if bytes.HasPrefix(head, []byte(m[0])) {
			return m[1], len(m[0])
		}
	}
	for zero, encoding := range []string{"utf-16be", "utf-16le"} {
		if len(head) >= 4 && head[zero]|head[zero+2] == 0 && head[1-zero] != 0 && head[3-zero] != 0 {
			return encoding, 0
		}
	}
	return "", 0
}

// Decode returns the text of a file in UTF-8, without its byte order mark. If the first bytes show no encoding and none is given, it
// leaves the bytes unchanged. name is the file's name in errors.
func Decode(from io.Reader, name, encoding string) (io.Reader, error) {
	in := bufio.NewReaderSize(from, sampled)
	head, err := in.Peek(4)
	if err != nil && err != io.EOF {
		return nil, unreadable(name, err)
	}
	shown, mark := announced(head)
	if encoding = canonical(encoding); shown != "" && encoding != "" && !strings.HasPrefix(encoding, strings.TrimRight(shown, "lbe")) {
		next := fault.Advise(fault.Plain, "To read it as it begins, %s.", importoption.Of(importoption.NoEncoding))
		return nil, fault.Advised(fault.ImportRefused, next, "%s begins as %s does, not as %s", name, shown, encoding)
	}
	if _, err := in.Discard(mark); err != nil {
		return nil, unreadable(name, err)
	}
	switch encoding = cmp.Or(shown, encoding); encoding {
	case "", "utf-8":
		return in, nil
	case "utf-16le":
		return transform.NewReader(in, strictUTF16{order: binary.LittleEndian}), nil
	case "utf-16be":
		return transform.NewReader(in, strictUTF16{order: binary.BigEndian}), nil
	case "utf-32":
		return nil, fault.New(fault.ImportRefused, "Convert it: iconv -f UTF-32 -t UTF-8 "+name+" > NEW", "%s is text in UTF-32, which cannot be read", name)
	}
	e, err := htmlindex.Get(encoding)
	if err != nil {
		return nil, err
	}
	return transform.NewReader(in, lossless{e.NewDecoder(), encoding}), nil
}

// lossless fails where a decoder writes U+FFFD.
type lossless struct {
	transform.Transformer
	encoding string
}

// Transform implements transform.Transformer.
func (d lossless) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	if written, read, err = d.Transformer.Transform(dst, src, atEOF); bytes.Contains(dst[:written], []byte("\ufffd")) {
		return 0, 0, errors.New("it has bytes that are no text in " + d.encoding)
	}
	return written, read, err
}

// Text is a file whose bytes are all text in one encoding.
type Text struct {
	Head []byte       // its beginning, in UTF-8
	Note fault.Advice // names the encoding, if that was inferred

	file           io.ReadSeeker
	name, encoding string
	marked         bool // it has a byte order mark
}

// OpenText checks all bytes of a file. If it is not in Unicode and no encoding is stated, its encoding is likely, or else Windows-1252,
// provided that it then reads as a Western language.
func OpenText(file io.ReadSeeker, name, stated, likely string) (*Text, error) {
	t := &Text{file: file, name: name, encoding: stated}
	bad, err := t.check()
	if err != nil || bad.line == 0 {
		return t, err
	}
	if stated != "" || t.marked || likely == "" && bad.foreign {
		next := fault.Advise(fault.Plain, "Save the file as CSV UTF-8, or %s, such as windows-1252, windows-1250, windows-1251, shift_jis, gbk or euc-kr.",
			importoption.Of(importoption.Encoding))
		return nil, fault.Advised(fault.ImportRefused, next, "line %d of %s is not UTF-8, and the file's encoding is not clear", bad.line, name)
	}
	if t.encoding = cmp.Or(likely, "windows-1252"); likely == "" {
		t.Note = fault.Advise(fault.Plain, "%s is read as Windows-1252; if line %d does not have %.40q, %s",
			name, bad.line, bad.word, importoption.Of(importoption.Encoding))
	}
	if bad, err = t.check(); bad.line != 0 { // likely is UTF-8
		return OpenText(file, name, "", "")
	}
	return t, err
}

// Start returns the text from its beginning.
func (t *Text) Start() (io.Reader, error) {
	if _, err := t.file.Seek(0, io.SeekStart); err != nil {
		return nil, unreadable(t.name, err)
	}
	in := bufio.NewReaderSize(t.file, sampled)
	head, _ := in.Peek(4) // Decode reports an error
	_, mark := announced(head)
	t.marked = mark > 0
	return Decode(in, t.name, t.encoding)
}

// invalidText describes the bytes of a file that are not UTF-8.
type invalidText struct {
	line    int64  // the first with such bytes, or 0
	word    string // of that line, as Windows-1252 reads it
	foreign bool   // the file is unlikely to be in Windows-1252
}

var (
	accented = lazyregexp.New(`\pL*[^\x00-\x7f]\pL*`)
	// garbled matches what other encodings look like in Windows-1252.
	garbled = lazyregexp.New(`[^\x00-\x7f\x{a0}]{4}|[\x{80}-\x{9f}\x{fffd}ƒ‡ˆ˜¤¦¨¬¯¸¹]|\pL[³¿¾±Ÿ]\pL|\p{Ll}[ŠŽ]`)
)

// check reads the whole text, and sets Head.
func (t *Text) check() (bad invalidText, err error) {
	text, err := t.Start()
	if err != nil {
		return bad, err
	}
	in := bufio.NewReaderSize(text, sampled)
	head, err := in.Peek(sampled)
	if t.Head = bytes.Clone(head); err == nil || err == io.EOF {
		if err = rejectOtherFormats(t.name, head); err != nil {
			return bad, err
		}
	}
	var cut []byte // the beginning of a character at the end of a part of a long line
	for line := int64(1); err == nil || err == bufio.ErrBufferFull; {
		var part []byte
		if part, err = in.ReadSlice('\n'); len(cut) > 0 {
			part, cut = append(cut, part...), nil
		}
		for n := 1; err == bufio.ErrBufferFull && cut == nil && n < utf8.UTFMax; n++ {
			if end := len(part) - n; utf8.RuneStart(part[end]) {
				part, cut = part[:end], bytes.Clone(part[end:])
			}
		}
		if bad.add(line, part); err == nil {
			line++
		}
	}
	if err != io.EOF {
		return bad, unreadable(t.name, err)
	}
	return bad, nil
}

func (bad *invalidText) add(line int64, text []byte) {
	if utf8.Valid(text) {
		bad.foreign = bad.foreign || utf8.RuneCount(text) < len(text) // some lines are UTF-8
		return
	}
	western, err := charmap.Windows1252.NewDecoder().Bytes(text)
	if bad.foreign = bad.foreign || err != nil || garbled().Match(western); bad.line == 0 {
		bad.line, bad.word = line, string(accented().Find(western))
	}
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
