package job

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// overrideSource is the source of faults in overrides, named after their flag.
const overrideSource = "--set"

// override sets one key of a file's nodes, as in "optimizer.name=sgd" or "loss.0.weight=2". The value is YAML; strings
// need no quotes.
func override(root *yaml.Node, text string) []Fault {
	key, value, ok := strings.Cut(text, "=")
	key = strings.TrimSpace(key)
	fault := func(format string, args ...any) []Fault {
		return []Fault{{Source: overrideSource, Key: shorten(key), Message: fmt.Sprintf(format, args...)}}
	}
	if !ok || key == "" {
		key = ""
		return fault("%q is not key=value, as in steps=40 or loss.0.weight=2", shorten(text))
	}
	keys := strings.Split(key, ".")
	if message := checkPath(keys); message != "" {
		return fault("%s", message)
	}
	f, _ := fieldAt(key)
	node, message := overrideValue(f, value)
	if message != "" {
		return fault("%s", message)
	}
	slot, message := find(root, keys)
	if message != "" {
		return fault("%s", message)
	}
	if slot != nil { // nil if the key is inside a section that has a fault
		*slot = *node
		if isNull(node) && f.Type != TypeSection && f.Type != TypeNumbers && f.Type != TypeList { // for which null is a value
			unset(root, keys)
		} else {
			dropOtherLength(root, key)
		}
		dropSHA256(root, key)
		if key == "student.size" || key == "student.integer" && node.Value != "0" { // the file's views were chosen for another student
			dropBelow(root, "student.train_size")
			dropBelow(root, "student.half_every")
		}
		if key == "student.size" || key == "student.train_size" || key == "student.integer" && node.Value != "0" { // A size that is asked for stays.
			dropBelow(root, "student.choose_size")
		}
	}
	return nil
}

// unset removes a key that exists, so that it has its default.
func unset(root *yaml.Node, keys []string) {
	section, _ := find(root, keys[:len(keys)-1])
	for i := 0; section.Kind == yaml.MappingNode && i+1 < len(section.Content); i += 2 {
		if section.Content[i].Value == keys[len(keys)-1] {
			section.Content = slices.Delete(section.Content, i, i+2)
		}
	}
}

// dropOtherLength removes the file's epochs when steps is overridden, and vice versa. Its changes of the old length go too.
func dropOtherLength(root *yaml.Node, key string) {
	other, ok := map[string]string{"steps": "epochs", "epochs": "steps"}[key]
	if !ok {
		return
	}
	dropWritten(root, other)
	dropWritten(root, "retime")
}

// dropSHA256 removes the file's hash of a model when that model is overridden, and the kept features of a teacher that has changed.
func dropSHA256(root *yaml.Node, key string) {
	hash, ok := map[string]string{"teacher.model": "teacher.sha256", "teacher.second.model": "teacher.second.sha256", "student.init": "student.init_sha256"}[key]
	if ok {
		dropBelow(root, hash)
	}
	if key == "student.init" {
		dropBelow(root, "student.origin")
		dropBelow(root, "student.renamed")
	}
	if key == "teacher.model" || key == "teacher.size" {
		dropBelow(root, "teacher.kept")
	}
}

// dropBelow is dropWritten for a path of keys.
func dropBelow(section *yaml.Node, path string) {
	key, rest, nested := strings.Cut(path, ".")
	if !nested {
		dropWritten(section, key)
		return
	}
	for i := 0; i+1 < len(section.Content); i += 2 {
		if section.Content[i].Value == key {
			dropBelow(section.Content[i+1], rest)
		}
	}
}

// dropWritten removes a key of a section, unless an override has set it.
func dropWritten(section *yaml.Node, key string) {
	for i := 0; i+1 < len(section.Content); i += 2 {
		if section.Content[i].Value == key && section.Content[i+1].Line > 0 {
			section.Content = slices.Delete(section.Content, i, i+2)
			return
		}
	}
}

// checkPath returns what is wrong with a key path, regardless of the file's contents.
func checkPath(keys []string) string {
	path := ""
	for i, key := range keys {
		f, _ := fieldAt(path)
		child := below(path, key)
		_, known := fieldAt(child)
		_, err := strconv.ParseUint(key, 10, 16)
		switch {
		case f.Type == TypeList && err != nil:
			return fmt.Sprintf("%s is a list, and %q is not a number; its elements are %s.0, %s.1 and so on", path, shorten(key),
				path, path)
		case f.Type == TypeList:
		case path != "" && f.Type != TypeSection:
			return fmt.Sprintf("unknown key; %s has no keys below it", path)
		case !known || key == "*":
			advice, _ := suggest(path, key, strings.Join(append([]string{""}, keys[i+1:]...), "."))
			return "unknown key; " + advice
		}
		path = child
	}
	return ""
}

// find returns the node for a path's value, creating it and its parents if necessary. It returns nil if one of the parents is not a section.
func find(root *yaml.Node, keys []string) (at *yaml.Node, message string) {
	at, path := root, ""
	for _, key := range keys {
		f, _ := fieldAt(path)
		if at, message = step(at, f.Type == TypeList, key, path); at == nil {
			return nil, message
		}
		path = below(path, key)
	}
	return at, ""
}

// step goes from a section or list to one of its values.
func step(at *yaml.Node, list bool, key, path string) (*yaml.Node, string) {
	if isNull(at) { // a section without keys, or one that was not there
		*at = yaml.Node{Kind: yaml.MappingNode, Tag: "!!map", Line: at.Line, Column: at.Column}
		if list {
			at.Kind, at.Tag = yaml.SequenceNode, "!!seq"
		}
	}
	empty := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null"}
	switch {
	case list && at.Kind == yaml.SequenceNode:
		i, _ := strconv.Atoi(key) // checkPath has validated it
		if i > len(at.Content) {
			return nil, fmt.Sprintf("%s has %s, so there is no number %d; the next is %s.%d",
				path, count(len(at.Content), "element"), i, path, len(at.Content))
		}
		if i == len(at.Content) {
			at.Content = append(at.Content, empty)
		}
		return at.Content[i], ""
	case !list && at.Kind == yaml.MappingNode:
		for i := 0; i+1 < len(at.Content); i += 2 {
			if at.Content[i].Value == key {
				return at.Content[i+1], ""
			}
		}
		at.Content = append(at.Content, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: key}, empty)
		return empty, ""
	}
	return nil, ""
}

// overrideValue parses the value of an override. Its nodes get no line numbers, which marks them as overrides.
func overrideValue(f Field, value string) (*yaml.Node, string) {
	if len(value) > maxBytes {
		return nil, "is larger than 1 MB"
	}
	document := &yaml.Node{}
	err := yaml.Unmarshal([]byte(value), document)
	scalar := err == nil && len(document.Content) == 1 && document.Content[0].Kind == yaml.ScalarNode
	switch {
	case scalar && document.Content[0].Value != "" && isNull(document.Content[0]):
	case f.Type == TypeText || f.Type == TypeLocation || f.Type == TypeChoice:
		text := value
		if scalar {
			text = document.Content[0].Value
		}
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}, ""
	case err != nil:
		return nil, fmt.Sprintf("is %q, which is not YAML; expected %s", shorten(value), f.Expects())
	case len(document.Content) == 0 || scalar && document.Content[0].Value == "" && isNull(document.Content[0]):
		return nil, "has no value; expected " + f.Expects()
	}
	node := document.Content[0]
	if faults := anchors(node, overrideSource); len(faults) > 0 {
		return nil, faults[0].Message
	}
	forgetLines(node)
	return node, ""
}

func forgetLines(n *yaml.Node) {
	n.Line, n.Column = 0, 0
	for _, c := range n.Content {
		forgetLines(c)
	}
}
