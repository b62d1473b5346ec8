package config

import (
	"cmp"
	"strings"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"
)

// texts are the values of a file as they are written, by key. YAML knows dates and numbers, of which the text is lost: 2026-12-18, 007, 1.10.
type texts map[string][]string

// readTexts reads a file that is known to be YAML.
func readTexts(data []byte) texts {
	t := texts{}
	var document yaml.Node
	if yaml.Unmarshal(data, &document) == nil && len(document.Content) == 1 {
		t.add("", document.Content[0])
	}
	return t
}

func (t texts) add(key string, n *yaml.Node) {
	switch n.Kind {
	case yaml.MappingNode:
		for i := 0; i+1 < len(n.Content); i += 2 {
			name := strings.ToLower(n.Content[i].Value) // as viper has keys
			if key != "" {
				name = key + separator + name
			}
			t.add(name, n.Content[i+1])
		}
	case yaml.SequenceNode:
		values := make([]string, 0, len(n.Content))
		for _, c := range n.Content {
			if c.Kind != yaml.ScalarNode {
				return // an alias, or what no flag takes
			}
			values = append(values, c.Value)
		}
		t[key] = values
	case yaml.ScalarNode:
		t[key] = []string{n.Value}
	}
}

// takesText says whether a flag takes a text, and no number or truth value.
func takesText(f *pflag.Flag) bool {
	kind := f.Value.Type()
	for _, other := range []string{"bool", "int", "uint", "float"} {
		if strings.HasPrefix(kind, other) {
			return false
		}
	}
	return true
}

// whole says whether a text is an integer in digits alone.
func whole(text string) bool {
	digits := strings.TrimLeft(text, "+-")
	return digits != "" && strings.Trim(digits, "0123456789") == ""
}

// decimal takes the zeros off the beginning of a number, which would make it octal; a text keeps them.
func decimal(text string, keep bool) string {
	if keep || !whole(text) {
		return text
	}
	digits := strings.TrimLeft(text, "+-")
	sign := ""
	if text[0] == '-' {
		sign = "-"
	}
	return sign + cmp.Or(strings.TrimLeft(digits, "0"), "0")
}
