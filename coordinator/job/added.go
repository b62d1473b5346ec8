package job

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"pupil/internal/released"
	"pupil/internal/version"
)

// Added are the keys and values of Fields that the first release does not have, sorted. Lists have the element "*"; a value stands after its key
// and "=". A worker that does not know one that a job uses cannot run the job. JSON must leave such a key out while it is zero, so that a job
// without it reads as before.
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
	return added(keys)
}

// UsesAdded returns those of Added that the job has, and that are not zero.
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
	return added(keys)
}

// added returns those of some keys and values that the first release does not have, sorted, each once.
func added(keys []string) []string {
	slices.Sort(keys)
	return released.Unknown(slices.Compact(keys), "", nil)
}

// visit calls f with each value that is no section. all: also with those of sections and lists that are not there.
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

// UnmarshalJSON reads what MarshalJSON wrote. Unlike other structs a Spec takes no unknown key unless it is zero, which means what was before
// there was the key: without it the job would be another one.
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
	if key := stranger(tree, "", known); key != "" {
		return fmt.Errorf("%s is no key of a job that this build, %s, knows; if a newer one has written it, use that", key, version.String())
	}
	return json.Unmarshal(data, (*plainSpec)(s))
}

// stranger returns a key that is neither known nor zero, or "".
func stranger(v any, path string, known map[string]bool) string {
	switch v := v.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if key := stranger(v[name], below(path, name), known); key != "" {
				return key
			}
		}
		return ""
	case []any:
		for _, x := range v {
			if key := stranger(x, below(path, "*"), known); key != "" {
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
