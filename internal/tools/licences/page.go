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
	b.WriteString("# Licences\n\nPupil is Apache-2.0. Its programs link the modules below. `make licences` generates this page, and `make lint`\n" +
		"rejects unapproved licences. Release archives include the licence texts.\n\n" +
		"The dashboard includes uPlot (MIT). The Go standard library is BSD-3-Clause. ImageNet's class names come from WordNet 3.0,\n" +
		"copyright 2006 by Princeton University, under its licence. Drawings use the Go font, copyright 2016 by Bigelow & Holmes (BSD-3-Clause).\n")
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
