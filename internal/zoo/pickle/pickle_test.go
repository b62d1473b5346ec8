package pickle_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pupil/internal/zoo/pickle"
)

func read(data string) (any, error) { return (&pickle.Machine{Data: []byte(data)}).Read() }

// opcodes are all 68 of pickletools.opcodes, up to protocol 5.
const opcodes = "IJKML\x8a\x8bSTUBC\x8e\x96\x97\x98N\x88\x89V\x8cX\x8dFG]ael)t\x85\x86\x87}dsu\x8f\x90\x9102(1ghjpqr\x94\x82\x83\x84c\x93Rbio\x81\x92\x80.\x95PQ"

func TestEveryOpcodeIsKnown(t *testing.T) {
	for code := range 256 {
		_, err := read(string([]byte{byte(code)}))
		unknown := err != nil && strings.Contains(err.Error(), "unknown instruction")
		if unknown == (strings.IndexByte(opcodes, byte(code)) >= 0) {
			t.Errorf("%#x: %v", code, err)
		}
	}
}

func TestValues(t *testing.T) {
	one := []any{int64(1)}
	object := &pickle.Object{Class: pickle.Global{Module: "m", Name: "C"}, Args: one}
	for data, want := range map[string]any{
		"\x80\x04\x95\x06\x00\x00\x00\x00\x00\x00\x00(K\x01\x91\x94.": &pickle.Dict{Keys: one, Values: one}, // frozenset({1})
		"\x80\x05\x96\x02\x00\x00\x00\x00\x00\x00\x00ab\x98.":         "ab",
		"\x80\x02I1099511627776\n.":                                   int64(1 << 40),
		"(I01\nI00\nL-5L\nF0.5\ntp0\n0g0\n.":                          pickle.Tuple{true, false, int64(-5), 0.5},
		"S'a\\n\\xe9\\''\n.":                                          "a\n\xe9'",
		"V\xe9\\u20ac\\U0001f600\\u005c\n.":                           "é€\U0001f600\\",
		"(K\x01im\nC\n.":                                              object,
		"(cm\nC\nK\x01o.":                                             object,
		"\x83\x01\x01.":                                               pickle.Global{Module: "copyreg", Name: "extension257"},
	} {
		if got, err := read(data); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %#v, %v; want %#v", data, got, err, want)
		}
	}
}

func TestRefusals(t *testing.T) {
	again := "c_codecs\nencode\nq\x00\x8c\xff" + strings.Repeat("a", 255) + "\x8c\x06latin1\x86q\x01" + strings.Repeat("h\x00h\x01R", 100) + "."
	for data, want := range map[string]string{
		"\x80\x05\x97.": "outside of it", "Ix\n.": "does not fit", "(o.": "without a class", again: "more bytes than it has",
	} {
		if _, err := read(data); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.20q: got %v, want %q", data, err, want)
		}
	}
}
