package weights

import (
	"fmt"
	"slices"
	"testing"
	"unicode/utf8"
)

func TestPythonNames(t *testing.T) {
	for text, want := range map[string][]string{
		`{0: 'cat', 1: "dog's bowl"}`:     {"cat", "dog's bowl"},
		`['a, 1: b', '2" \'x\'']`:         {"a, 1: b", `2" 'x'`},
		`{0: '猫', 1: 'a\xa0b', 2: 'c\\'}`: {"猫", "a\u00a0b", `c\`},
		`{1: 'cat', 0: 'dog'}`:            nil,
		`{0: 'cat', 1: 'dog`:              nil,
		`{0: 'cat'} and more`:             nil,
	} {
		if got, err := pythonNames(text); !slices.Equal(got, want) || (err != nil) != (want == nil) {
			t.Errorf("%s: %q, %v", text, got, err)
		}
	}
}

func FuzzPythonNames(f *testing.F) {
	f.Add(`{0: 'a\'', 1: "\u12"}`)
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = pythonNames(text) // which must not panic
		if got, err := pythonNames(fmt.Sprintf("{0: %q}", text)); utf8.ValidString(text) && !slices.Equal(got, []string{text}) {
			t.Errorf("%q, %v", got, err)
		}
	})
}
