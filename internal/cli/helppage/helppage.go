// Package helppage generates the reference in docs/commands.md from the programs' help. Each program's TestCommandsPage keeps its part current.
package helppage

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const flagHeader = "| flag | meaning |\n| --- | --- |\n"

// Markdown returns an index of a program's commands, the summary and flags of each, and a table of the flags that they share.
func Markdown(root *cobra.Command) string {
	defer func(sorted bool) { cobra.EnableCommandSorting = sorted }(cobra.EnableCommandSorting)
	cobra.EnableCommandSorting = false // as in the programs
	var b strings.Builder
	for _, group := range root.Groups() {
		var links []string
		for _, c := range root.Commands() {
			if c.GroupID == group.ID {
				links = append(links, fmt.Sprintf("[%s](#%s-%[1]s)", c.Name(), root.Name()))
			}
		}
		fmt.Fprintf(&b, "- **%s** %s\n", group.Title, strings.Join(links, ", "))
	}
	commands := descendants(root)
	shared := sharedFlags(commands)
	for _, c := range commands {
		writeCommand(&b, c, shared)
	}
	fmt.Fprintf(&b, "\n### Shared flags of %s\n\n%s", root.Name(), flagHeader)
	for _, name := range slices.Sorted(maps.Keys(shared)) {
		b.WriteString(shared[name])
	}
	if settings, err := os.UserConfigDir(); err == nil {
		return strings.ReplaceAll(b.String(), settings, "~/.config")
	}
	return b.String()
}

func descendants(parent *cobra.Command) (all []*cobra.Command) {
	for _, c := range parent.Commands() {
		if c.IsAvailableCommand() {
			all = append(append(all, c), descendants(c)...)
		}
	}
	return all
}

// sharedFlags returns the table rows that several commands have, by the flag's name. A name with several meanings gets the most common one.
func sharedFlags(commands []*cobra.Command) map[string]string {
	const several = 2
	shared, uses := map[string]string{}, map[string]int{}
	for _, c := range commands {
		for name, row := range flagRows(c) {
			if uses[row]++; uses[row] >= several && uses[row] > uses[shared[name]] {
				shared[name] = row
			}
		}
	}
	return shared
}

func writeCommand(b *strings.Builder, c *cobra.Command, shared map[string]string) {
	fmt.Fprintf(b, "\n### %s\n", c.CommandPath())
	if c.Runnable() {
		fmt.Fprintf(b, "\n    %s %s\n", c.Parent().CommandPath(), c.Use)
	}
	summary, _, _ := strings.Cut(cmp.Or(c.Long, c.Short+"."), "\n\n")
	if strings.Contains(summary, "  ") || strings.HasSuffix(summary, ":") { // it has columns, or introduces them
		summary = c.Short + "."
	}
	fmt.Fprintf(b, "\n%s\n", escape(summary))
	var own, others []string
	rows := flagRows(c)
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		if rows[name] == shared[name] {
			others = append(others, "`--"+name+"`")
		} else {
			own = append(own, rows[name])
		}
	}
	if len(own) > 0 {
		fmt.Fprintf(b, "\n%s%s", flagHeader, strings.Join(own, ""))
	}
	if len(others) > 0 {
		fmt.Fprintf(b, "\n[Shared flags](#shared-flags-of-%s): %s.\n", c.Root().Name(), strings.Join(others, ", "))
	}
}

// flagRows returns a table row for each flag of a command, by name. It leaves out hidden flags and aliases.
func flagRows(c *cobra.Command) map[string]string {
	rows := map[string]string{}
	add := func(f *pflag.Flag) {
		if f.Hidden || strings.HasPrefix(f.Usage, "alias ") {
			return
		}
		kind, meaning := pflag.UnquoteUsage(f)
		name := strings.TrimSpace("--" + f.Name + " " + kind)
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		if value := defaultOf(c, f); value != "" {
			meaning += " (default: " + value + ")"
		}
		meaning = strings.ReplaceAll(escape(strings.Join(strings.Fields(meaning), " ")), "|", `\|`)
		rows[f.Name] = fmt.Sprintf("| `%s` | %s |\n", name, meaning)
	}
	c.InheritedFlags().VisitAll(add)
	c.LocalFlags().VisitAll(add)
	return rows
}

// defaultOf returns a flag's default unless that is zero. It describes those that depend on the machine, so that the page is the same everywhere.
func defaultOf(c *cobra.Command, f *pflag.Flag) string {
	switch {
	case slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue):
		return ""
	case f.Name == "threads" && c.Name() != "chaos" && c.Name() != "serve":
		return "the number of cores"
	case f.Name == "id" || f.Name == "name" && c.Name() == "login":
		return "based on the host name"
	}
	return "`" + strings.Trim(f.DefValue, "[]") + "`"
}

var codeOrMarkup = regexp.MustCompile("`[^`]*`|[\\\\*<]")

// escape keeps Markdown from interpreting plain text, apart from its code spans.
func escape(text string) string {
	return codeOrMarkup.ReplaceAllStringFunc(text, func(found string) string {
		if found[0] == '`' {
			return found
		}
		return `\` + found
	})
}
