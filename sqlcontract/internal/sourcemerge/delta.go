package sourcemerge

import (
	"encoding/binary"
	"strings"
)

// Delta returns the instructions that make base out of source. Their size grows with the statements that differ. An instruction
// is three unsigned varints and a text: skip bytes of source, copy bytes of it, and append a text of this length.
func Delta(base, source string) (delta []byte) {
	offsets, at := map[string]int{}, 0
	for _, text := range partTexts(source) {
		offsets[text] = at
		at += len(text)
	}
	var literal strings.Builder
	done, from, to := 0, 0, 0 // in source: the end of the last instruction, and the bytes to copy
	flush := func() {
		for _, n := range []int{from - done, to - from, literal.Len()} {
			delta = binary.AppendUvarint(delta, uint64(n))
		}
		delta, done = append(delta, literal.String()...), to
		literal.Reset()
	}
	for _, text := range partTexts(base) {
		at, ok := offsets[text]
		if !ok || at < to {
			literal.WriteString(text)
			continue
		}
		if at > to || literal.Len() > 0 {
			flush()
			from = at
		}
		to = at + len(text)
	}
	flush()
	return delta
}

// Restore applies the result of Delta to source. ok is false if the instructions are not valid. The base is at most as long as both
// arguments together.
func Restore(delta []byte, source string) (base string, ok bool) {
	var b strings.Builder
	for len(delta) > 0 {
		var n [3]uint64
		for i := range n {
			size := 0
			if n[i], size = binary.Uvarint(delta); size <= 0 {
				return "", false
			}
			delta = delta[size:]
		}
		skip, copied, literal := n[0], n[1], n[2]
		if skip > uint64(len(source)) || copied > uint64(len(source))-skip || literal > uint64(len(delta)) {
			return "", false
		}
		b.WriteString(source[skip : skip+copied])
		b.Write(delta[:literal])
		source, delta = source[skip+copied:], delta[literal:]
	}
	return b.String(), true
}
