package recipe

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Setting is a key of a job file, with the reason that stands next to it.
type Setting struct {
	Key   string `json:"key"` // as --set takes it
	Value string `json:"value"`
	Why   string `json:"why"`
}

// Settings are the choices in a job file that Encode has written. Where things lie is none.
func Settings(file []byte) ([]Setting, error) {
	var root yaml.Node
	if err := yaml.Unmarshal(file, &root); err != nil {
		return nil, fmt.Errorf("read the job: %w", err)
	}
	var out []Setting
	var walk func(path string, n *yaml.Node)
	walk = func(path string, n *yaml.Node) {
		switch {
		case n.Kind == yaml.DocumentNode:
			walk("", n.Content[0])
		case n.Kind == yaml.MappingNode:
			for i := 0; i < len(n.Content); i += 2 {
				walk(strings.TrimPrefix(path+"."+n.Content[i].Value, "."), n.Content[i+1])
			}
		case n.Kind == yaml.SequenceNode && n.Style&yaml.FlowStyle == 0:
			for i, element := range n.Content {
				walk(fmt.Sprintf("%s.%d", path, i), element)
			}
		default:
			s := Setting{Key: path, Value: n.Value, Why: strings.TrimPrefix(n.LineComment, "# ")}
			if n.Kind == yaml.SequenceNode {
				var numbers []string
				for _, element := range n.Content {
					numbers = append(numbers, element.Value)
				}
				s.Value = "[" + strings.Join(numbers, ", ") + "]"
			}
			out = append(out, s)
		}
	}
	walk("", &root)
	return slices.DeleteFunc(out, func(s Setting) bool {
		return s.Key == "name" || s.Key == "student.init" || strings.HasPrefix(s.Key, "dataset.")
	}), nil
}
