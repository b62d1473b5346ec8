// Package labelstudio is the part of a backend for Label Studio that knows its formats: requests, labelling interfaces, predictions, and how to get a
// task's images. It follows label_studio/ml/api_connector.py and models.py of version 1.23.
package labelstudio

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Request is the body of setup or predict.
type Request struct {
	Schema      string `json:"schema"`       // in setup
	LabelConfig string `json:"label_config"` // in predict
	Tasks       Tasks  `json:"tasks"`
	Params      struct {
		Context *struct{} `json:"context"` // what the user has just drawn
	} `json:"params"`
}

// Interface returns the project's labelling interface, which is XML.
func (r Request) Interface() string { return cmp.Or(r.LabelConfig, r.Schema) }

// Interactive reports whether the request comes from the editor, which takes one prediction in place of a list. It may lack a context, but only its
// task comes with drafts.
func (r Request) Interactive() bool {
	return len(r.Tasks.First) == 1 && (r.Params.Context != nil || r.Tasks.First[0].Drafts != nil)
}

// Tasks are those of a request, up to a limit.
type Tasks struct {
	Most  int // to be set before decoding
	First []Task
	More  bool // the request has more than Most
}

// UnmarshalJSON implements json.Unmarshaler.
func (t *Tasks) UnmarshalJSON(data []byte) error {
	d := json.NewDecoder(bytes.NewReader(data))
	if first, _ := d.Token(); first != json.Delim('[') {
		return errors.New("tasks is not a list")
	}
	for t.First = nil; d.More() && len(t.First) < t.Most; {
		var next Task
		if err := d.Decode(&next); err != nil {
			return err
		}
		t.First = append(t.First, next)
	}
	t.More = d.More()
	return nil
}

// ShowsSeveral reports whether the start of a request shows that it has more than one task.
func ShowsSeveral(start []byte) bool {
	d := json.NewDecoder(bytes.NewReader(start))
	for _, err := d.Token(); err == nil; err = d.Decode(new(json.RawMessage)) {
		if key, _ := d.Token(); key == "tasks" {
			first, _ := d.Token()
			return first == json.Delim('[') && d.Decode(new(struct{})) == nil && d.More()
		}
	}
	return false
}

// Late reports whether Label Studio would give up before the answer, if the rest of some tasks take as long as those that are done.
func Late(elapsed time.Duration, done, total int) bool {
	const patience = 80 * time.Second // with a margin to its default of 100
	return done < total && elapsed*time.Duration(total) > patience*time.Duration(done)
}

// Task is what Label Studio calls an item to label.
type Task struct {
	ID     int64           `json:"id"`
	Data   json.RawMessage `json:"data"` // an object with the images' URLs, and whatever else the user has imported
	Drafts []struct{}      `json:"drafts"`
}

// variable is how an attribute refers to a task's data, as in $image, $camera.frame or $pages[0].
var variable = regexp.MustCompile(`\$[\w.\[\]]+`)

// value returns what an attribute stands for in a task: the value of a variable, or a text with its variables filled in. It is nil if one is missing.
func (t Task) value(attribute string) json.RawMessage {
	if v := member(t.Data, strings.TrimPrefix(attribute, "$")); v != nil {
		return v
	}
	if variable.FindString(attribute) == attribute {
		if v := t.at(attribute); v != nil {
			return v
		}
		return member(t.Data, "$undefined$") // a file that was imported before the project had an interface
	}
	complete := true
	text, _ := json.Marshal(variable.ReplaceAllStringFunc(attribute, func(name string) (text string) { // a string cannot fail
		v := t.at(name)
		if complete = complete && v != nil; json.Unmarshal(v, &text) != nil {
			return string(v)
		}
		return text
	}))
	if !complete {
		return nil
	}
	return text
}

// at returns the value of a variable, or nil.
func (t Task) at(name string) json.RawMessage {
	v := t.Data
	for key := range strings.FieldsFuncSeq(name, func(r rune) bool { return strings.ContainsRune("$.[]", r) }) {
		v = member(v, key)
	}
	return v
}

// member returns a member of an object or an element of a list, or nil.
func member(v json.RawMessage, key string) json.RawMessage {
	var object map[string]json.RawMessage
	var list []json.RawMessage
	if json.Unmarshal(v, &object) == nil {
		return object[key]
	}
	if i, err := strconv.Atoi(key); err == nil && json.Unmarshal(v, &list) == nil && 0 <= i && i < len(list) {
		return list[i]
	}
	return nil
}

// Version names a model by all that its predictions depend on.
func Version(parts []string) string {
	return fmt.Sprintf("pupil-%.4x", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))
}
