package pickle

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
)

// maxSteps bounds the values that a pickle can make. The largest checkpoints have some 100,000.
const maxSteps = 2 << 20

// maxLine bounds an argument that is a line of text, in bytes.
const maxLine = 1 << 16

// The values of a pickle besides nil, bool, int64, float64 and string. Bytes are strings, too.
type (
	// Tuple is a tuple.
	Tuple []any
	// List is a list.
	List struct{ Items []any }
	// Dict is a dict, or a set, whose values are its keys.
	Dict struct {
		Keys, Values []any
		State        any // of an OrderedDict's BUILD; not used
	}
	// Global is a class or a function by its name.
	Global struct{ Module, Name string }
	// Object is what a function or a class would have made that is not known.
	Object struct {
		Class Global
		Args  Tuple
		State any
	}
)

type mark struct{}

func (g Global) String() string { return g.Module + "." + g.Name }

// Get returns the value of a key that is text, the last one given, or nil.
func (d *Dict) Get(key string) any {
	for i, v := range slices.Backward(d.Keys) {
		if v == any(key) {
			return d.Values[i]
		}
	}
	return nil
}

// Machine reads the pickles of a file, one after the other.
type Machine struct {
	Data []byte // what is left

	Persistent func(id Tuple) (any, error)             // what a persistent id stands for; nil: there are none
	Call       func(f Global, args Tuple) (any, error) // the result of a function, or of a class' constructor; nil: an Object

	stack []any
	memo  map[uint32]any
	spare int // bytes that may still be made of texts: all could be made of one
}

var (
	errCut     = errors.New("the pickle is truncated")
	errOutside = errors.New("the pickle refers to something outside of it")
)

// Read reads a pickle and returns its value; Data is then what follows.
func (m *Machine) Read() (any, error) {
	m.stack, m.memo, m.spare = nil, map[uint32]any{}, len(m.Data)
	for range maxSteps {
		code, err := m.take(1)
		if err != nil {
			return nil, err
		}
		if code[0] == '.' {
			return m.pop()
		}
		if err := m.step(code[0]); err != nil {
			return nil, err
		}
	}
	return nil, fmt.Errorf("the pickle makes more than %d values", maxSteps)
}

func (m *Machine) take(n int) ([]byte, error) {
	if n < 0 || n > len(m.Data) {
		return nil, errCut
	}
	out := m.Data[:n:n]
	m.Data = m.Data[n:]
	return out, nil
}

// number reads an unsigned little-endian number of some bytes.
func (m *Machine) number(size int) (uint64, error) {
	b, err := m.take(size)
	if err != nil {
		return 0, err
	}
	var whole [8]byte
	copy(whole[:], b)
	return binary.LittleEndian.Uint64(whole[:]), nil
}

// counted reads bytes whose number stands before them in size bytes.
func (m *Machine) counted(size int) ([]byte, error) {
	n, err := m.number(size)
	if err != nil {
		return nil, err
	}
	if n > uint64(len(m.Data)) {
		return nil, errCut
	}
	return m.take(int(n))
}

func (m *Machine) line() (string, error) {
	text, _, ok := bytes.Cut(m.Data[:min(len(m.Data), maxLine)], []byte("\n"))
	if !ok {
		return "", errCut
	}
	m.Data = m.Data[len(text)+1:]
	return string(text), nil
}

func (m *Machine) push(v any) { m.stack = append(m.stack, v) }

func (m *Machine) pop() (any, error) {
	if len(m.stack) == 0 {
		return nil, errors.New("the pickle takes a value where there is none")
	}
	v := m.stack[len(m.stack)-1]
	m.stack = m.stack[:len(m.stack)-1]
	return v, nil
}

// popMark takes the values after the newest mark, and the mark.
func (m *Machine) popMark() ([]any, error) {
	for i, v := range slices.Backward(m.stack) {
		if _, ok := v.(mark); ok {
			values := append([]any(nil), m.stack[i+1:]...)
			m.stack = m.stack[:i]
			return values, nil
		}
	}
	return nil, errors.New("the pickle has no mark where it needs one")
}

// top is the newest value, which stays.
func (m *Machine) top() (any, error) {
	v, err := m.pop()
	if err == nil {
		m.push(v)
	}
	return v, err
}

// step carries out an instruction. Their names are those of Python's pickletools.
func (m *Machine) step(code byte) error {
	switch code {
	case 0x80: // PROTO
		_, err := m.take(1)
		return err
	case 0x95: // FRAME
		_, err := m.take(8)
		return err
	case '(': // MARK
		m.push(mark{})
	case 'N': // NONE
		m.push(nil)
	case 0x88, 0x89: // NEWTRUE, NEWFALSE
		m.push(code == 0x88)
	case '}', 0x8f: // EMPTY_DICT, EMPTY_SET
		m.push(&Dict{})
	case ']': // EMPTY_LIST
		m.push(&List{})
	case ')': // EMPTY_TUPLE
		m.push(Tuple{})
	case '0': // POP
		_, err := m.pop()
		return err
	case '1': // POP_MARK
		_, err := m.popMark()
		return err
	case '2': // DUP
		v, err := m.top()
		m.push(v)
		return err
	case 'K', 'M', 'J', 0x8a, 0x8b, 'G': // BININT1, BININT2, BININT, LONG1, LONG4, BINFLOAT
		return m.numeral(code)
	case 'X', 0x8c, 0x8d, 'T', 'U', 'B', 'C', 0x8e, 0x96: // text and bytes
		return m.text(code)
	case 'q', 'r', 0x94, 'h', 'j': // BINPUT, LONG_BINPUT, MEMOIZE, BINGET, LONG_BINGET
		return m.remember(code)
	case 't', 0x85, 0x86, 0x87: // TUPLE, TUPLE1, TUPLE2, TUPLE3
		return m.tuple(code)
	case 'a', 'e', 0x90, 's', 'u', 'l', 'd', 0x91: // APPEND, APPENDS, ADDITEMS, SETITEM, SETITEMS, LIST, DICT, FROZENSET
		return m.collect(code)
	case 'c', 0x93, 'R', 0x81, 0x92, 'b', 'Q': // GLOBAL, STACK_GLOBAL, REDUCE, NEWOBJ, NEWOBJ_EX, BUILD, BINPERSID
		return m.construct(code)
	case 'i', 'o': // INST, OBJ
		return m.instance(code)
	case 'I', 'L', 'F', 'S', 'V', 'g', 'p': // INT, LONG, FLOAT, STRING, UNICODE, GET, PUT
		return m.written(code)
	case 0x82, 0x83, 0x84: // EXT1, EXT2, EXT4: a class by its number in the writer's registry
		n, err := m.number(1 << (code - 0x82))
		m.push(Global{"copyreg", fmt.Sprint("extension", n)})
		return err
	case 0x98: // READONLY_BUFFER
		_, err := m.top()
		return err
	case 0x97, 'P': // NEXT_BUFFER, PERSID
		return errOutside
	default:
		return fmt.Errorf("the pickle has the unknown instruction %#x", code)
	}
	return nil
}

func (m *Machine) numeral(code byte) error {
	switch code {
	case 'K', 'M', 'J':
		n, err := m.number(map[byte]int{'K': 1, 'M': 2, 'J': 4}[code])
		if code == 'J' {
			n = uint64(int64(int32(n)))
		}
		m.push(int64(n))
		return err
	case 'G':
		b, err := m.take(8)
		if err != nil {
			return err
		}
		m.push(math.Float64frombits(binary.BigEndian.Uint64(b)))
		return nil
	}
	b, err := m.counted(map[byte]int{0x8a: 1, 0x8b: 4}[code])
	if err != nil {
		return err
	}
	if len(b) > 8 { // no length and no offset is that long
		m.push(string(b))
		return nil
	}
	var whole [8]byte
	if len(b) > 0 && b[len(b)-1]&0x80 != 0 {
		whole = [8]byte{255, 255, 255, 255, 255, 255, 255, 255}
	}
	copy(whole[:], b)
	m.push(int64(binary.LittleEndian.Uint64(whole[:])))
	return nil
}

func (m *Machine) text(code byte) error {
	size := 4
	switch code {
	case 0x8c, 'U', 'C': // SHORT_BINUNICODE, SHORT_BINSTRING, SHORT_BINBYTES
		size = 1
	case 0x8d, 0x8e, 0x96: // BINUNICODE8, BINBYTES8, BYTEARRAY8
		size = 8
	}
	b, err := m.counted(size)
	m.push(string(b))
	return err
}

func (m *Machine) remember(code byte) error {
	size := map[byte]int{'q': 1, 'h': 1, 'r': 4, 'j': 4}[code]
	at, err := m.number(size)
	if err != nil {
		return err
	}
	if code == 0x94 {
		at = uint64(len(m.memo))
	}
	return m.memorise(uint32(at), code == 'h' || code == 'j')
}

// memorise puts the newest value into the memo, or gets one from there.
func (m *Machine) memorise(at uint32, get bool) error {
	if !get {
		v, err := m.top()
		m.memo[at] = v
		return err
	}
	v, ok := m.memo[at]
	if !ok {
		return fmt.Errorf("the pickle asks for value %d, which it has not made", at)
	}
	m.push(v)
	return nil
}

func (m *Machine) tuple(code byte) error {
	if code == 't' {
		values, err := m.popMark()
		m.push(Tuple(values))
		return err
	}
	n := int(code) - 0x84
	if len(m.stack) < n {
		return errors.New("the pickle makes a tuple of values that are not there")
	}
	at := len(m.stack) - n
	values := append(Tuple(nil), m.stack[at:]...)
	m.stack = append(m.stack[:at], values)
	return nil
}
