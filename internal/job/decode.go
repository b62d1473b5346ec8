package job

import (
	"fmt"
	"reflect"
	"strconv"

	"go.yaml.in/yaml/v3"
)

// maxFaults limits the list. A file with more faults is probably not a job file at all.
const maxFaults = 200

// position is where a key appears in the file.
type position struct{ key, value *yaml.Node }

// decoder turns the nodes of a file into a Spec, and remembers which keys were set, and where.
type decoder struct {
	name    string
	root    *yaml.Node
	written map[string]position // by path
	bad     map[string]bool     // keys that already have a fault; further checks skip them
	faults  []Fault
}

// faultAt adds a fault at a node. Nodes of overrides have no line.
func (d *decoder) faultAt(n *yaml.Node, key, format string, args ...any) {
	d.bad[key] = true
	if len(d.faults) > maxFaults {
		return
	}
	f := Fault{Source: d.name, Line: n.Line, Column: n.Column, Key: key, Message: fmt.Sprintf(format, args...)}
	if n.Line == 0 {
		f.Source = overrideSource
	}
	if d.faults = append(d.faults, f); len(d.faults) == maxFaults {
		d.faults = append(d.faults, Fault{Source: f.Source, Message: fmt.Sprintf("has more than %d errors; fix these first", maxFaults)})
	}
}

// fault adds a fault at a key's value, or at the nearest enclosing section if the key is absent.
func (d *decoder) fault(key, format string, args ...any) {
	if p, ok := d.written[key]; ok {
		d.faultAt(p.value, key, format, args...)
		return
	}
	for parent, _ := split(key); parent != ""; parent, _ = split(parent) {
		if p, ok := d.written[parent]; ok {
			at := p.key
			if p.value.Line == 0 {
				at = p.value // of an override
			}
			d.faultAt(at, key, format, args...)
			return
		}
	}
	d.faultAt(d.root, key, format, args...)
}

// ok reports whether none of the keys has a fault so far.
func (d *decoder) ok(keys ...string) bool {
	for _, key := range keys {
		for path := key; path != ""; path, _ = split(path) {
			if d.bad[path] {
				return false
			}
		}
	}
	return true
}

// section reads the keys of a mapping into a struct.
func (d *decoder) section(v reflect.Value, n *yaml.Node, path string) {
	for i := 0; i+1 < len(n.Content) && len(d.faults) <= maxFaults; i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		if key.Kind == yaml.AliasNode || key.ShortTag() == "!!merge" && value.Kind == yaml.AliasNode {
			continue // the alias has its own fault
		}
		if key.Kind != yaml.ScalarNode {
			d.faultAt(key, path, "a key is %s; use a plain name", describe(key))
			continue
		}
		child := below(path, key.Value)
		field, ok := fieldOf(v, key.Value)
		if !ok {
			advice, near := suggest(path, key.Value, "")
			d.faultAt(key, below(path, printable(key.Value)), "unknown key; %s", advice)
			d.bad[near] = true // probably the intended key, so do not also report it as missing
			continue
		}
		if first, ok := d.written[child]; ok {
			d.faultAt(key, child, "is set twice, first on line %d; remove one", first.key.Line)
			continue
		}
		d.written[child] = position{key, value}
		d.value(field, value, child)
	}
}

// fieldOf returns the struct's field with a yaml name.
func fieldOf(v reflect.Value, name string) (reflect.Value, bool) {
	for i := range v.NumField() {
		if v.Type().Field(i).Tag.Get("yaml") == name {
			return v.Field(i), true
		}
	}
	return reflect.Value{}, false
}

// value reads the value of a key.
func (d *decoder) value(v reflect.Value, n *yaml.Node, path string) {
	if n.Kind == yaml.AliasNode {
		d.bad[path] = true // the alias has its own fault
		return
	}
	f, _ := fieldAt(path)
	switch f.Type {
	case TypeSection:
		d.sectionValue(v, n, path, f)
	case TypeList:
		d.list(v, n, path, f)
	default:
		at, message := f.read(v, n)
		if at.Kind == yaml.AliasNode {
			d.bad[path] = true
		} else if message != "" {
			d.faultAt(at, path, "%s", message)
		}
	}
}

// sectionValue reads a section. An empty section gets the defaults. An optional section is nil if it is an explicit null; if it is merely
// empty, its keys were probably forgotten, which is a fault.
func (d *decoder) sectionValue(v reflect.Value, n *yaml.Node, path string, f Field) {
	optional := v.Kind() == reflect.Pointer
	switch {
	case isNull(n) && optional && n.Value != "":
		return
	case isNull(n) && optional:
		d.faultAt(n, path, "is empty; write %s, or remove it", f.Expects())
	case isNull(n):
	case n.Kind != yaml.MappingNode || n.ShortTag() != "!!map":
		d.faultAt(n, path, "is %s; expected %s", describe(n), f.Expects())
	default:
		if optional {
			v.Set(reflect.New(v.Type().Elem()))
			v = v.Elem()
		}
		d.section(v, n, path)
	}
}

// list reads a list of sections.
func (d *decoder) list(v reflect.Value, n *yaml.Node, path string, f Field) {
	switch {
	case n.Kind == yaml.MappingNode:
		d.faultAt(n, path, "must be a list; put '- ' before its first key and two spaces before the others")
		return
	case n.Kind != yaml.SequenceNode || n.ShortTag() != "!!seq":
		d.faultAt(n, path, "is %s; expected %s", describe(n), f.Expects())
		return
	case len(n.Content) == 0:
		d.faultAt(n, path, "is empty; add an element, or remove the key to use the default")
		return
	}
	v.Set(reflect.MakeSlice(v.Type(), len(n.Content), len(n.Content)))
	element, _ := fieldAt(f.Path + ".*")
	for i, item := range n.Content {
		child := below(path, strconv.Itoa(i))
		d.written[child] = position{item, item}
		if item.Kind == yaml.AliasNode {
			d.bad[child] = true
			continue
		}
		d.sectionValue(v.Index(i), item, child, element)
	}
}
