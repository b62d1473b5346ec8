package onnxgraph

import (
	"cmp"
	"fmt"
	"strconv"

	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
)

// node is one that is being translated. Its methods do not return if the file is at fault; see refuse.
type node struct {
	*scope
	*onnxfile.Node
	result int // which of its outputs is wanted
}

// refusal ends a translation.
type refusal struct{ error }

// refuse unwinds to catch, as a recursive parser does: nearly every step reads something that the file may have got wrong.
func (n node) refuse(format string, args ...any) {
	where := ""
	if n.Operator != "" {
		where = fmt.Sprintf("%s %q: ", label(n.Operator), n.title())
	}
	panic(refusal{fmt.Errorf("%s%s", where, fmt.Sprintf(format, args...))})
}

// catch turns a refusal into an error.
func catch(err *error) {
	switch r := recover().(type) {
	case nil:
	case refusal:
		*err = r.error
	default:
		panic(r)
	}
}

func (n node) require(ok bool, format string, args ...any) {
	if !ok {
		n.refuse(format, args...)
	}
}

// title is the node's name, or its output's.
func (n node) title() string {
	if n.Node.Name == "" && len(n.Out) > 0 {
		return label(n.Out[0])
	}
	return label(n.Node.Name)
}

// add adds an operation, and returns its value.
func (n node) add(o graph.Op, s graph.Shape) int {
	n.checkShape(s)
	n.require(len(n.Ops) < maxOperations, "the network has more than %d operations, which is the limit", maxOperations)
	o.Name = cmp.Or(o.Name, n.title(), "value"+strconv.Itoa(len(n.Values)))
	return n.Op(o, s)
}

// maker is the operation that makes a value; of the image it is the zero Op.
func (n node) maker(value int) graph.Op {
	if value == 0 {
		return graph.Op{}
	}
	return n.Ops[value-1]
}

func (n node) has(i int) bool { return i < len(n.In) && n.In[i] != "" }

// any is an input, which may also be a sequence.
func (n node) any(i int) *tensor {
	n.require(n.has(i), "input %d is missing", i)
	return n.get(n.In[i])
}

func (n node) in(i int) *tensor {
	x := n.any(i)
	n.require(!x.isSequence, "input %d is a sequence", i)
	return x
}

func (n node) computed(i int) *tensor {
	x := n.in(i)
	n.require(x.computed, "input %d must be computed from the image", i)
	return x
}

func (n node) constant(i int) *tensor {
	x := n.in(i)
	n.require(!x.computed, "input %d must be a constant, but is computed from the image", i)
	return x
}

// scalar is an input that is a single number, or else an attribute, as it was in older opsets.
func (n node) scalar(i int, attribute string, otherwise float64) float64 {
	if !n.has(i) {
		return n.real(attribute, otherwise)
	}
	values := n.numbers(n.constant(i))
	n.require(len(values) == 1, "input %d must be a single number", i)
	return values[0]
}

// list is scalar for some whole numbers; nil: there are none.
func (n node) list(i int, attribute string) []int {
	if !n.has(i) {
		return n.integers(attribute)
	}
	return wholes(n.numbers(n.constant(i)))
}

func (n node) real(attribute string, otherwise float64) float64 {
	if values := n.Attributes[attribute].Numbers; len(values) > 0 {
		return values[0]
	}
	return otherwise
}

func (n node) integer(attribute string, otherwise int) int {
	return whole(n.real(attribute, float64(otherwise)))
}

func (n node) integers(attribute string) []int {
	n.spend(len(n.Attributes[attribute].Numbers))
	return wholes(n.Attributes[attribute].Numbers)
}

func (n node) text(attribute, otherwise string) string {
	return cmp.Or(n.Attributes[attribute].Text, otherwise)
}

// axis checks one of so many, which may count from the end.
func (n node) axis(axis, rank int) int {
	n.require(-rank <= axis && axis < rank, "axis %d is not one of %d", axis, rank)
	return (axis + rank) % rank
}

// axes marks some axes.
func (n node) axes(list []int, rank int) []bool {
	marked := make([]bool, rank)
	for _, axis := range list {
		marked[n.axis(axis, rank)] = true
	}
	return marked
}

// whole is a number within bounds that leave room to add a few. The bounds are beyond every dimension, so they still mean "to the end".
func whole(v float64) int {
	const most = 2 * maxElements
	if !(v > -most) {
		return -most
	}
	return int(min(v, most))
}

func wholes(values []float64) (list []int) {
	for _, v := range values {
		list = append(list, whole(v))
	}
	return list
}
