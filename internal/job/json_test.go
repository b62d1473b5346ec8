package job_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/internal/job"
	"pupil/internal/tools/testfile"
)

// TestAddedKeysAreLeftOut: a key that came after the first release is not written while it is zero, since that would change every stored job's digest.
func TestAddedKeysAreLeftOut(t *testing.T) {
	var tree map[string]any
	testfile.JSON(t, testfile.Marshal(t, job.Spec{Teacher: &job.Teacher{}, Loss: []job.Term{{}}}), &tree)
	first := strings.Fields(string(testfile.Read(t, "testdata/first-keys.txt")))
	for _, f := range job.Fields() {
		key := f.Path
		if f.Type == job.TypeSection || f.Type == job.TypeList || slices.Contains(first, key) {
			continue
		}
		var v any = tree
		there := true
		for name := range strings.SplitSeq(key, ".") {
			if list, ok := v.([]any); ok {
				v = list[0]
			} else if there {
				section, _ := v.(map[string]any)
				v, there = section[name]
			}
		}
		if there {
			t.Errorf("%s is written although it is zero; give its field omitempty or omitzero", key)
		}
	}
}
