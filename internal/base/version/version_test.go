package version

import (
	"strings"
	"testing"
)

func TestLineNamesTheRelease(t *testing.T) {
	defer func(linked string) { version = linked }(version)
	for build, after := range map[string]bool{Release: false, "v" + Release: false, "5ac5353": true, "v" + Release + "-3-g1234567": true} {
		version = build
		if line := Line(); !strings.HasPrefix(line, build+" (numerics ") || strings.HasSuffix(line, ", after release "+Release) != after {
			t.Errorf("build %s: %s", build, line)
		}
	}
}
