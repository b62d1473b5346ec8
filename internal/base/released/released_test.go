package released_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/released"
	"pupil/internal/base/version"
)

func TestUnknown(t *testing.T) {
	keys := []string{"student.architecture=resnet18", "student.architecture=resnet20", "views.mix", "student.architecture=later"}
	for name, c := range map[string]struct {
		build     string
		announced []string
		want      []string
	}{
		"the first release":          {"890fa17", nil, keys[1:]},
		"the second":                 {"", []string{"views.mix", "loss.*.features=map"}, keys[3:]},
		"the second, by its version": {"b87f006", nil, keys[3:]},
		"a later build":              {"v1.0.0", keys[1:], nil},
	} {
		if got := released.Unknown(keys, c.build, c.announced); !slices.Equal(got, c.want) {
			t.Errorf("%s does not know %q, want %q", name, got, c.want)
		}
	}
}

func TestAfter(t *testing.T) {
	keys := []string{"epochs", "views.mix", "views.whole", "teacher.once", "dataset.faces", "views.mosaic", "views.stored", "teacher.patches", "a later key"}
	for i, release := range released.Releases[:len(keys)-1] {
		if got := released.After(release, keys); !slices.Equal(got, keys[i+1:]) {
			t.Errorf("release %s lacks %q, want %q", release, got, keys[i+1:])
		}
	}
	if last := released.Releases[len(released.Releases)-1]; last != strings.TrimPrefix(version.Release, "v") {
		t.Errorf("the job keys of release %s are not recorded", version.Release)
	}
}
