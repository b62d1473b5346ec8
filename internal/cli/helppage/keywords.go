package helppage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// KeywordsHeader begins a module of the Python package with Keywords.
const KeywordsHeader = `# Code generated from the commands' flags by their TestKeywords. DO NOT EDIT.

from typing import TypedDict

from ._types import Items, Names, Text
`

// pythonTypes are by the type of a flag. Any other is Text.
var pythonTypes = map[string]string{
	"bool": "bool", "int": "int", "int64": "int", "float64": "float", "points": "float", "share": "float | str", "model": "bool | str", "size": "int | str", "duration": "str",
	"stringSlice": "Names", "strings": "Names", "list": "Names", "stringArray": "Items", "class=share": "Items",
}

// Keywords returns a class of Python with the flags of a command, as the Python package takes them, apart from some.
func Keywords(class string, c *cobra.Command, without ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n\nclass %s(TypedDict, total=False):\n    \"\"\"The flags of %s.\"\"\"\n\n", class, c.CommandPath())
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Deprecated != "" || slices.Contains(without, f.Name) {
			return
		}
		keyword := strings.ReplaceAll(f.Name, "-", "_")
		if keyword == "for" {
			keyword += "_"
		}
		help, _, _ := strings.Cut(f.Usage, " (default")
		fmt.Fprintf(&b, "    %s: %s\n    %q\n", keyword, cmp.Or(pythonTypes[f.Value.Type()], "Text"), strings.ReplaceAll(help, "\n", " "))
	})
	return b.String()
}
