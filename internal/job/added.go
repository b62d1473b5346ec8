package job

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"pupil/internal/base/released"
	"pupil/internal/base/version"
)

// Added returns the keys and values that are newer than the first release, sorted. A list element is written "*", and a value "key=value".
// A worker cannot run a job that uses one it does not know. Such keys must be omitted from JSON when zero, so that older builds can still read
// jobs that do not use them.
func Added() []string {
	var keys []string
	for _, f := range Fields() {
		if f.Type != TypeSection && f.Type != TypeList {
			keys = append(keys, f.Path)
		}
		for _, value := range f.Values {
			keys = append(keys, f.Path+"="+value)
		}
	}
	return added(append(keys, fileTeacher, boxesTeacher))
}

// UsesAdded returns the entries of Added that the job sets to a non-zero value.
func (s *Spec) UsesAdded() []string {
	var keys []string
	byPath, _ := index()
	visit(reflect.ValueOf(*s), "", false, func(key string, v reflect.Value) {
		if v.IsZero() {
			return
		}
		keys = append(keys, key)
		if len(byPath[key].Values) > 0 {
			keys = append(keys, fmt.Sprintf("%s=%v", key, v))
		}
	})
	if s.taughtByFile() && s.Teacher.Head.Detect {
		keys = append(keys, boxesTeacher)
	} else if s.taughtByFile() {
		keys = append(keys, fileTeacher)
	}
	return added(keys)
}

// added filters keys and values down to those that the first release lacks, sorted and without duplicates.
func added(keys []string) []string {
	slices.Sort(keys)
	return released.Unknown(slices.Compact(keys), "", nil)
}

// visit calls f for each leaf value. If all is set, it also visits absent sections and lists.
func visit(v reflect.Value, path string, all bool, f func(key string, v reflect.Value)) {
	switch {
	case v.Kind() == reflect.Pointer && v.IsNil() && all:
		v = reflect.Zero(v.Type().Elem())
	case v.Kind() == reflect.Pointer && !v.IsNil():
		v = v.Elem()
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		if all {
			v = reflect.MakeSlice(v.Type(), 1, 1)
		}
		for i := range v.Len() {
			visit(v.Index(i), below(path, "*"), all, f)
		}
		return
	}
	if v.Kind() != reflect.Struct {
		f(path, v)
		return
	}
	for i := range v.NumField() {
		name, _, _ := strings.Cut(v.Type().Field(i).Tag.Get("json"), ",")
		visit(v.Field(i), below(path, name), all, f)
	}
}

// plainSpec is a Spec that JSON decodes field by field.
type plainSpec Spec

// UnmarshalJSON rejects unknown keys, unlike other stored structs, because dropping one would change the job. An unknown key with a zero value
// is accepted: zero means the behaviour from before the key existed.
func (s *Spec) UnmarshalJSON(data []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	err := decoder.Decode((*plainSpec)(s))
	if err == nil || !strings.Contains(err.Error(), "unknown field") {
		return err
	}
	known := map[string]bool{}
	visit(reflect.ValueOf(Spec{}), "", true, func(key string, _ reflect.Value) {
		for key = strings.ToLower(key); key != "" && !known[key]; key = key[:max(0, strings.LastIndexByte(key, '.'))] {
			known[key] = true
		}
	})
	var tree any
	if err := json.Unmarshal(data, &tree); err != nil {
		return err
	}
	if key := unknownKey(tree, "", known); key != "" {
		return fmt.Errorf("job key %s is unknown to this build (%s); if a newer build wrote the job, use that build", key, version.String())
	}
	return json.Unmarshal(data, (*plainSpec)(s))
}

// unknownKey returns a key that is neither known nor zero, or "".
func unknownKey(v any, path string, known map[string]bool) string {
	switch v := v.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if key := unknownKey(v[name], below(path, name), known); key != "" {
				return key
			}
		}
		return ""
	case []any:
		for _, x := range v {
			if key := unknownKey(x, below(path, "*"), known); key != "" {
				return key
			}
		}
		return ""
	case nil, bool, float64, string:
		if v == nil || v == false || v == 0.0 || v == "" {
			return ""
		}
	}
	if key := strings.ToLower(path); known[key] || known[strings.TrimSuffix(key, ".*")] {
		return ""
	}
	return path
}
