package job

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"pupil/internal/base/version"
)

// visit calls f with the key of each value that a type can hold.
func visit(t reflect.Type, path string, f func(key string)) {
	switch {
	case t.Kind() == reflect.Pointer:
		visit(t.Elem(), path, f)
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct:
		visit(t.Elem(), below(path, "*"), f)
	case t.Kind() == reflect.Struct:
		for field := range t.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			visit(field.Type, below(path, name), f)
		}
	default:
		f(path)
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
	visit(reflect.TypeFor[Spec](), "", func(key string) {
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
