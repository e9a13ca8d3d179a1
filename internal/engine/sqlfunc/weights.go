package sqlfunc

import (
	"errors"
	"strings"
)

// Tiers is the number of price tiers by the length of values.
const Tiers = 3

// Weight is the price of a VM step at each tier, in 1/64 gas.
type Weight [Tiers]uint64

// or gives the higher of two weights at each tier.
func (w Weight) or(x Weight) Weight {
	for t := range w {
		w[t] = max(w[t], x[t])
	}
	return w
}

// Every step of a statement costs as much as the statement's most expensive instruction. It is
// unknown which instructions a loop repeats, and with nested calls nearly every step can be the
// most expensive one.
var (
	basic    = Weight{28, 190, 1300}    // move, compare or convert a value; look a row up
	sorting  = Weight{48, 240, 1600}    // one entry's share of a sort
	pass     = Weight{64, 450, 4500}    // read a value once and make another
	search   = Weight{200, 1800, 20000} // compare each byte of a value with a set or pattern
	jsonPass = Weight{300, 2400, 60000}
	typed    = Weight{128, 900, 9000} // parse values of dialect 2, compute, and print the result
)

// Least gives the weight of a statement that has only basic instructions.
func Least() Weight { return basic }

// instructions lists the VM instructions that cost more than basic.
var instructions = map[string]Weight{
	"Concat":        pass,
	"SorterOpen":    sorting,
	"OpenEphemeral": sorting,
	"VFilter":       jsonPass,
	"VNext":         jsonPass,
	"VColumn":       jsonPass,
}

// weightOfCall gives the weight of a function. Those of the types of dialect 2 (package sqlvalue) have a prefix, and are not on the
// allow list, because only the binder writes them.
func weightOfCall(name string) Weight {
	switch {
	case !strings.HasPrefix(name, "aergo_"):
		return functions[name]
	case strings.Contains(name, "json"):
		return jsonPass
	}
	return typed
}

// WeightOf gives the weight of a program's dearest instruction. Each instruction is given by
// its name and its fourth operand, which names the function in a call.
func WeightOf(program [][]any) (Weight, error) {
	w := basic
	for _, r := range program {
		op, _ := r[0].(string)
		switch op {
		case "Count":
			return w, errors.New("write count(*) without quotes")
		case "Function", "PureFunc", "AggStep", "AggStep1", "AggInverse", "AggValue", "AggFinal":
			call, _ := r[1].(string)
			name, _, _ := strings.Cut(call, "(")
			w = w.or(weightOfCall(name))
		default:
			w = w.or(instructions[op])
		}
	}
	return w, nil
}
