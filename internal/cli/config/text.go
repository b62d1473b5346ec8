package config

import (
	"fmt"
	"regexp"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"
)

// decodeAsText decodes YAML, and keeps every value as it is written. Viper's own decoder would turn 2026-12-18, 007 and 1.10 into dates and numbers.
func decodeAsText(data []byte) (tree map[string]any, err error) {
	var document yaml.Node
	if err := yaml.Unmarshal(data, &document); err != nil {
		return nil, fmt.Errorf("%w; indent with spaces, not tabs, and remove any code fence or no-break space", err)
	}
	tagAsText(&document)
	err = document.Decode(&tree)
	return tree, err
}

func tagAsText(n *yaml.Node) {
	if n.Kind == yaml.ScalarNode && n.Tag != "!!null" && n.Tag != "!!merge" {
		n.Tag = "!!str"
	}
	for _, child := range n.Content {
		tagAsText(child)
	}
}

var (
	typedFlag = regexp.MustCompile(`^(bool|u?int|float)`)
	integer   = regexp.MustCompile(`^(?:\+|(-))?0*(\d+)$`)
)

// forFlag spells a value of the file as a flag expects it. Numbers follow YAML (1e2), except that leading zeros do not make them octal.
func forFlag(f *pflag.Flag, text string) string {
	var value any
	switch {
	case !typedFlag.MatchString(f.Value.Type()):
	case integer.MatchString(text):
		return integer.ReplaceAllString(text, "$1$2")
	case yaml.Unmarshal([]byte(text), &value) == nil && value != nil:
		return fmt.Sprint(value)
	}
	return text
}
