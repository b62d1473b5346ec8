package job

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"pupil/internal/version"
)

// Values that came later stand among the keys.
const (
	addedMuon  = "optimizer.name=" + OptimizerMuon
	addedPlain = "student.architecture=plain8"
	addedMap   = "loss.*.features=" + FeaturesMap
)

// Added are the keys that came after the first release: those whose zero value JSON leaves out, so that a job without them reads as before.
// Lists have the element "*"; a new value of an older key stands after "=". A worker that does not know one that a job uses cannot read the job.
func Added() []string {
	var keys []string
	visit(reflect.ValueOf(Spec{}), "", false, true, func(key string, _ reflect.Value, added bool) {
		if added {
			keys = append(keys, key)
		}
	})
	return append(keys, addedMuon, addedPlain, addedMap)
}

// UsesAdded returns those of Added that are not zero in the job.
func (s *Spec) UsesAdded() []string {
	used := map[string]bool{}
	visit(reflect.ValueOf(*s), "", false, false, func(key string, v reflect.Value, added bool) {
		if added && !v.IsZero() {
			used[key] = true
		}
	})
	if s.Optimizer.Name == OptimizerMuon {
		used[addedMuon] = true
	}
	if s.Student.Architecture == "plain8" {
		used[addedPlain] = true
	}
	if s.Uses(FeaturesMap) {
		used[addedMap] = true
	}
	return slices.Sorted(maps.Keys(used))
}

// visit calls f with each value that is no section. all: also with those of sections and lists that are not there.
func visit(v reflect.Value, path string, added, all bool, f func(key string, v reflect.Value, added bool)) {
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
			visit(v.Index(i), below(path, "*"), added, all, f)
		}
		return
	}
	if v.Kind() != reflect.Struct {
		f(path, v, added)
		return
	}
	for i := range v.NumField() {
		name, options, _ := strings.Cut(v.Type().Field(i).Tag.Get("json"), ",")
		visit(v.Field(i), below(path, name), added || options != "", all, f)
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
	visit(reflect.ValueOf(Spec{}), "", false, true, func(key string, _ reflect.Value, _ bool) {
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
