package sqlvalue

import (
	"math"
	"strconv"
	"strings"
)

// scanner is the unread part of a date, time or interval. Its methods consume what they return.
type scanner struct{ rest string }

func (s *scanner) done() bool { return s.rest == "" }

// skip consumes the next byte if it is in set.
func (s *scanner) skip(set string) bool {
	if s.rest == "" || strings.IndexByte(set, s.rest[0]) < 0 {
		return false
	}
	s.rest = s.rest[1:]
	return true
}

func (s *scanner) span(in func(byte) bool) string {
	n := 0
	for n < len(s.rest) && in(s.rest[n]) {
		n++
	}
	text := s.rest[:n]
	s.rest = s.rest[n:]
	return text
}

func (s *scanner) space() bool { return s.span(isSpace) != "" }

func (s *scanner) digits() string { return s.span(func(c byte) bool { return '0' <= c && c <= '9' }) }

// word returns letters in lower case.
func (s *scanner) word() string {
	return lower(s.span(func(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }))
}

// sign returns -1 after a minus, and 1 after a plus or without a sign.
func (s *scanner) sign() int64 {
	if s.skip("-") {
		return -1
	}
	s.skip("+")
	return 1
}

// field returns a number of one or two digits.
func (s *scanner) field() (n int64, ok bool) {
	digits := s.digits()
	return number(digits), len(digits) == 1 || len(digits) == 2
}

// fraction returns the value of a point and its digits, or 0 if there is no point.
func (s *scanner) fraction() float64 {
	start := s.rest
	if !s.skip(".") {
		return 0
	}
	f, _ := strconv.ParseFloat(start[:1+len(s.digits())], 64) // a point alone is 0
	return f
}

// clock is a time as it was written. Its fields are not checked.
type clock struct{ hour, minute, second, micro int64 }

// clock reads what follows the hour: ":MM", ":MM:SS" or ":MM:SS.FFF".
func (s *scanner) clock(hour int64) (c clock, ok bool) {
	c.hour = hour
	if !s.skip(":") {
		return c, false
	}
	if c.minute, ok = s.field(); ok && s.skip(":") {
		c.second, ok = s.field()
		c.micro = int64(math.RoundToEven(s.fraction() * second))
	}
	return c, ok
}

// number returns the value of digits, or the largest int64 if they have more.
func number(digits string) int64 {
	var n int64
	for i := range len(digits) {
		digit := int64(digits[i] - '0')
		if n > (math.MaxInt64-digit)/10 {
			return math.MaxInt64
		}
		n = n*10 + digit
	}
	return n
}
