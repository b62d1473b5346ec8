package job

import (
	"bytes"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Edit returns a job file with overrides written into it, as [Decode] takes them. The other keys keep their comments. Edit checks each key and value,
// but not whether they make a job together.
func Edit(data []byte, name string, overrides []string) ([]byte, error) {
	if len(overrides) == 0 {
		return data, nil
	}
	root, faults := parse(data, name)
	if root == nil {
		return nil, newError(faults)
	}
	for _, o := range overrides {
		faults = append(faults, override(root, o)...)
	}
	d := &decoder{name: name, root: root, written: map[string]position{}, bad: map[string]bool{}, faults: faults}
	d.section(reflect.ValueOf(&Spec{}).Elem(), root, "")
	if err := newError(d.faults); err != nil {
		return nil, err
	}
	for _, o := range overrides {
		key, _, _ := strings.Cut(o, "=")
		if p, ok := d.written[strings.TrimSpace(key)]; ok { // else the override has removed the key
			p.value.Style, p.value.LineComment = p.value.Style|yaml.FlowStyle, "from "+overrideSource
		}
	}
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if err := e.Encode(root); err != nil {
		return nil, err
	}
	err := e.Close()
	return out.Bytes(), err
}
