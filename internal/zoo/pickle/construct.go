package pickle

import (
	"errors"
	"fmt"
)

// collect puts values into a list, a dict or a set.
func (m *Machine) collect(code byte) error {
	var values []any
	var err error
	switch code {
	case 'a':
		values, err = m.last(1)
	case 's':
		values, err = m.last(2)
	default:
		values, err = m.popMark()
	}
	if err != nil {
		return err
	}
	switch code {
	case 'l':
		m.push(&List{})
	case 'd', 0x91:
		m.push(&Dict{})
	}
	into, err := m.top()
	if err != nil {
		return err
	}
	switch into := into.(type) {
	case *List:
		into.Items = append(into.Items, values...)
	case *Dict:
		if code == 0x90 || code == 0x91 { // a set
			into.Keys, into.Values = append(into.Keys, values...), append(into.Values, values...)
			return nil
		}
		if len(values)%2 != 0 {
			return errors.New("the pickle gives a dict a key without a value")
		}
		for i := 0; i < len(values); i += 2 {
			into.Keys, into.Values = append(into.Keys, values[i]), append(into.Values, values[i+1])
		}
	case *Object: // what its own methods would have done with them is not known
	default:
		return fmt.Errorf("the pickle adds values to a %T", into)
	}
	return nil
}

// last takes the newest n values, in the order in which they were made.
func (m *Machine) last(n int) ([]any, error) {
	if len(m.stack) < n {
		return nil, errors.New("the pickle takes values that are not there")
	}
	at := len(m.stack) - n
	values := append([]any(nil), m.stack[at:]...)
	m.stack = m.stack[:at]
	return values, nil
}

// construct names functions and classes, and calls them.
func (m *Machine) construct(code byte) error {
	switch code {
	case 'c':
		module, err := m.line()
		if err != nil {
			return err
		}
		name, err := m.line()
		m.push(Global{module, name})
		return err
	case 'Q':
		return m.resolve()
	}
	n := 2
	if code == 0x92 {
		n = 3
	}
	values, err := m.last(n)
	if err != nil {
		return err
	}
	switch code {
	case 0x93:
		module, ok := values[0].(string)
		name, also := values[1].(string)
		if !ok || !also {
			return errors.New("the pickle names a class by something that is not a string")
		}
		m.push(Global{module, name})
		return nil
	case 'b':
		switch v := values[0].(type) {
		case *Object:
			v.State = values[1]
		case *Dict:
			v.State = values[1]
		}
		m.push(values[0])
		return nil
	}
	return m.call(values[0], values[1])
}

// instance makes an object of a class of Python 2's old kind. Its arguments follow a mark, and with OBJ the class does before them.
func (m *Machine) instance(code byte) error {
	values, err := m.popMark()
	if err != nil {
		return err
	}
	if code == 'i' {
		if err := m.construct('c'); err != nil {
			return err
		}
		class, _ := m.pop() // which was just made
		return m.call(class, Tuple(values))
	}
	if len(values) == 0 {
		return errors.New("the pickle makes an object without a class")
	}
	return m.call(values[0], Tuple(values[1:]))
}

// call gives the result of a function, or of a class' constructor.
func (m *Machine) call(function, arguments any) error {
	f, ok := function.(Global)
	args, also := arguments.(Tuple)
	if !ok || !also {
		m.push(&Object{}) // a call of what a call has made
		return nil
	}
	if b, ok := encoded(f, args); ok {
		if m.spare -= len(args[0].(string)); m.spare < 0 {
			return errors.New("the pickle makes more bytes than it has")
		}
		m.push(b)
		return nil
	}
	if m.Call == nil {
		m.push(&Object{Class: f, Args: args})
		return nil
	}
	v, err := m.Call(f, args)
	m.push(v)
	return err
}

// encoded are bytes as Python 3 writes them in protocol 2: by a call that encodes a text in Latin-1.
func encoded(f Global, args Tuple) (string, bool) {
	if f != (Global{"_codecs", "encode"}) || len(args) != 2 || args[1] != any("latin1") {
		return "", false
	}
	text, ok := args[0].(string)
	out := make([]byte, 0, len(text))
	for _, r := range text {
		out = append(out, byte(r))
	}
	return string(out), ok
}

func (m *Machine) resolve() error {
	v, err := m.pop()
	if err != nil {
		return err
	}
	id, ok := v.(Tuple)
	if !ok {
		return errors.New("the pickle has a persistent id that is not a tuple")
	}
	if m.Persistent == nil {
		return errOutside
	}
	v, err = m.Persistent(id)
	m.push(v)
	return err
}
