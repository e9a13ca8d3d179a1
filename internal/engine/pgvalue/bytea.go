package pgvalue

import (
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"hash"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

func byteaFunctions() []definition {
	return []definition{
		routine("bytea_concat", "||(bytea,bytea)", concatenate),
		routine("bytea_substr", "substr(bytea,*); substring(bytea,*)", substring),
		routine("bytea_position", "position(bytea,*)", position),
		routine("bytea_overlay", "overlay(bytea,*)", overlay),
		function("md5(bytea); md5", func(c *call) any { return fmt.Sprintf("%x", digest(md5.New)(c)) }),
		function("sha224", digest(sha256.New224)),
		function("sha256", digest(sha256.New)),
		function("sha384", digest(sha512.New384)),
		function("sha512", digest(sha512.New)),
		function("encode", encode),
		function("decode", decode),
		function("convert_to", recode),
		function("convert_from", recode),
		function("get_byte", atByte(func(_ *call, data []byte, i int64) any { return int64(data[i]) })),
		function("set_byte", atByte(func(c *call, data []byte, i int64) any {
			data[i] = byte(c.int(2))
			return data
		})),
	}
}

func digest(start func() hash.Hash) body {
	return func(c *call) any {
		h := start()
		h.Write([]byte(c.text(0)))
		return h.Sum(nil)
	}
}

// atByte makes a function of a copy of a bytea and an index in it.
func atByte(fn func(c *call, data []byte, i int64) any) body {
	return func(c *call) any {
		data, i := []byte(c.text(0)), c.int(1)
		if i < 0 || i >= int64(len(data)) {
			return c.fail("2202E", "index %d out of valid range, 0..%d", i, len(data)-1)
		}
		return fn(c, data, i)
	}
}

func recode(c *call) any {
	if name := lower(c.text(1)); name != "utf8" && name != "utf-8" {
		return c.unsupported("the encoding %s", quoted(c.text(1)))
	}
	return c.value(c.text(0), checkEncoding(c.text(0)))
}

func (c *call) unknownEncoding() any {
	return c.fail("22023", "unrecognized encoding: %s", quoted(c.text(1)))
}

func encode(c *call) any {
	var text []byte
	switch data := []byte(c.text(0)); lower(c.text(1)) {
	case "hex":
		text = hex.AppendEncode(nil, data)
	case "base64":
		const perLine = 57
		for line := range slices.Chunk(data, perLine) {
			if text = base64.StdEncoding.AppendEncode(text, line); len(line) == perLine {
				text = append(text, '\n')
			}
		}
	case "escape":
		for _, b := range data {
			switch {
			case b == 0 || b >= utf8.RuneSelf:
				text = append(text, '\\', '0'+b>>6, '0'+b>>3&7, '0'+b&7)
			case b == '\\':
				text = append(text, b, b)
			default:
				text = append(text, b)
			}
		}
	default:
		return c.unknownEncoding()
	}
	return string(text)
}

func decode(c *call) any {
	switch text := c.text(0); lower(c.text(1)) {
	case "hex":
		return c.value(parseHex(text))
	case "escape":
		return c.value(parseEscaped(text))
	case "base64":
		data, err := base64.StdEncoding.DecodeString(strings.ReplaceAll(strings.ReplaceAll(text, " ", ""), "\t", ""))
		switch {
		case err == nil:
			return data
		case strings.Contains(text, "="):
			return c.unsupported("base64 with irregular padding")
		}
		return c.fail("22023", "invalid base64 sequence")
	}
	return c.unknownEncoding()
}

func parseBytea(text string) ([]byte, error) {
	if rest, ok := strings.CutPrefix(text, `\x`); ok {
		return parseHex(rest)
	}
	return parseEscaped(text)
}

func parseHex(text string) (data []byte, err error) {
	data = []byte{}
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ' ' || r == '\t' || r == '\n' || r == '\r' }) {
		if data, err = hex.AppendDecode(data, []byte(part)); err != nil {
			return nil, Errorf("22023", "invalid hexadecimal data")
		}
	}
	return data, nil
}

func parseEscaped(text string) ([]byte, error) {
	data := []byte{}
	for rest := text; rest != ""; {
		switch b, isOctal := octalEscape(rest); {
		case isOctal:
			data, rest = append(data, b), rest[4:]
		case rest[0] != '\\':
			data, rest = append(data, rest[0]), rest[1:]
		case strings.HasPrefix(rest, `\\`):
			data, rest = append(data, '\\'), rest[2:]
		default:
			return nil, Bytea.invalid(text)
		}
	}
	return data, nil
}

// octalEscape reads a backslash and three digits at the start of a text.
func octalEscape(text string) (b byte, ok bool) {
	if len(text) < 4 || text[0] != '\\' {
		return 0, false
	}
	n, err := strconv.ParseUint(text[1:4], 8, 8)
	return byte(n), err == nil
}
