package lint

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

// TestHousePage: the table of docs/architecture.md has exactly the linter's floors, and none above one that stands on it.
func TestHousePage(t *testing.T) {
	_, section, _ := strings.Cut(string(testfile.Read(t, "../../../docs/architecture.md")), "\n## The house\n")
	section, _, _ = strings.Cut(section, "\n## ")
	h, shown := readHouse(floors), []string{"internal/tools"}
	for _, row := range regexp.MustCompile("(?m)^\\| `(.*?)` \\|").FindAllStringSubmatch(section, -1) {
		floor := strings.Split(row[1], "`, `")
		for _, folder := range floor {
			for _, above := range shown {
				if slices.Contains(h[folder], above) {
					t.Errorf("the page has %s above %s, which stands on it", above, folder)
				}
			}
		}
		shown = append(shown, floor...)
	}
	if slices.Sort(shown); !slices.Equal(shown, slices.Sorted(maps.Keys(h))) {
		t.Errorf("the page has the floors\n%v, but the linter\n%v", shown, slices.Sorted(maps.Keys(h)))
	}
}
