package serve_test

import (
	"regexp"
	"strings"
	"testing"

	"pupil/coordinator/cluster"
	"pupil/internal/tools/testfile"
)

// documented returns the roles that may use a route, by the table in docs/security.md. The first row with a beginning of the route counts.
func documented(t *testing.T, pattern string) map[cluster.Role]bool {
	t.Helper()
	_, table, _ := strings.Cut(string(testfile.Read(t, "../../docs/security.md")), "\n| who may |")
	table, _, _ = strings.Cut(table, "\n\n")
	rows := strings.Split("| who may |"+table, "\n")
	head := strings.Split(rows[0], "|")
	_, path, _ := strings.Cut(pattern, " ")
	for _, row := range rows[2:] {
		cells := strings.Split(row, "|")
		for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(cells[2], -1) {
			if !strings.HasPrefix(pattern, m[1]) && !strings.HasPrefix(path, m[1]) {
				continue
			}
			may := map[cluster.Role]bool{}
			for i := 3; i < len(cells)-1; i++ {
				may[cluster.Role(strings.Trim(head[i], " `"))] = strings.TrimSpace(cells[i]) != "no"
			}
			return may
		}
	}
	t.Fatalf("the table of roles in docs/security.md has no row for %s", pattern)
	return nil
}
