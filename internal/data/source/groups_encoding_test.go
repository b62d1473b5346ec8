package source_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"pupil/internal/base/charset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
)

// TestEncodingsOfGroups: a table's groups are used or refused, but never dropped for its encoding.
func TestEncodingsOfGroups(t *testing.T) {
	for patient, fault := range map[string]error{"P": nil, "M\xfcller ": charset.ErrEncoding} {
		root, table := t.TempDir(), "file,patient_id,location\n"
		for i := range 12 {
			testfile.Write(t, filepath.Join(root, fmt.Sprintf("%c/%d.png", "ab"[i/6], i)), grey(t, 3, 1))
			table += fmt.Sprintf("%d.png,%s%d,Z\xfcrich\n", i, patient, i/2)
		}
		testfile.Write(t, filepath.Join(root, "patients.csv"), []byte(table))
		for _, rule := range []string{"", "patient_id"} {
			parts, err := intake.OpenParts(t.Context(), root, source.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if err = intake.UseGroups(t.Context(), parts, rule, source.Options{}, func(string) {}); !errors.Is(err, fault) || err == nil && parts[0].Groups != "patient_id" {
				t.Errorf("%q with the rule %q: the groups are %q, %v", patient, rule, parts[0].Groups, err)
			}
		}
	}
}
