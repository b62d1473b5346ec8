package pickle

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// written carries out an instruction whose argument is a line of text. They are those of protocol 0, but Python 2 writes a number of more than
// 32 bits so in every protocol.
func (m *Machine) written(code byte) error {
	text, err := m.line()
	if err != nil {
		return err
	}
	var v any
	switch code {
	case 'I', 'L':
		if v, err = strconv.ParseInt(strings.TrimSuffix(text, "L"), 10, 64); errors.Is(err, strconv.ErrRange) {
			v, err = text, nil // no length and no offset is that long
		} else if text == "00" || text == "01" {
			v = text == "01"
		}
	case 'F':
		v, err = strconv.ParseFloat(text, 64)
	case 'S':
		v, err = unquoted(text)
	case 'V':
		v = unescaped(text)
	case 'g', 'p':
		var at uint64
		if at, err = strconv.ParseUint(text, 10, 32); err == nil {
			return m.memorise(uint32(at), code == 'g')
		}
	}
	if err != nil {
		return fmt.Errorf("the pickle has %.40q after the instruction %c, which does not fit it", text, code)
	}
	m.push(v)
	return nil
}

// unquoted is a string of Python 2 as repr writes it.
func unquoted(text string) (string, error) {
	if len(text) < 2 || text[0] != text[len(text)-1] || text[0] != '\'' && text[0] != '"' {
		return "", strconv.ErrSyntax
	}
	var out []byte
	for rest := text[1 : len(text)-1]; rest != ""; {
		r, _, tail, err := strconv.UnquoteChar(rest, text[0])
		if err != nil {
			return "", err
		}
		out, rest = append(out, byte(r)), tail
	}
	return string(out), nil
}

var escape = regexp.MustCompile(`\\u[0-9a-fA-F]{4}|\\U[0-9a-fA-F]{8}`)

// unescaped is a text in Python's encoding raw-unicode-escape: Latin-1, and escapes for all else.
func unescaped(text string) string {
	latin := make([]rune, len(text))
	for i := range len(text) {
		latin[i] = rune(text[i])
	}
	return escape.ReplaceAllStringFunc(string(latin), func(e string) string {
		r, _ := strconv.ParseUint(e[2:], 16, 32) // the pattern has only digits
		return string(rune(r))
	})
}
