package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// render is the page docs/licences.md.
func render(modules []module) string {
	var b strings.Builder
	b.WriteString("# Licences\n\nPupil is Apache-2.0. Its programs are linked with the modules below. `make licences` writes this page, and `make check`\n" +
		"fails for a licence that is not accepted. Archives of `make dist` contain the texts; `make sbom` writes bills of materials (CycloneDX).\n\n" +
		"The coordinators' page has uPlot (MIT), with its text in `coordinator/dash/page`. The Go standard library is BSD-3-Clause.\n" +
		"The names of ImageNet's classes in `storage/weights` are words of WordNet 3.0, copyright 2006 by Princeton University, under its licence.\n")
	under := map[string][]module{}
	for _, m := range modules {
		under[m.licence] = append(under[m.licence], m)
	}
	for _, licence := range slices.Sorted(maps.Keys(under)) {
		fmt.Fprintf(&b, "\n## %s\n\n", licence)
		for _, m := range under[licence] {
			fmt.Fprintf(&b, "    %s@%s\n", m.path, m.version)
		}
	}
	return b.String()
}
