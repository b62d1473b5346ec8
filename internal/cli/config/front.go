package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/base/front"
)

// This file makes a program go by the name of pupil; see package front.

// flagHelpAll asks for a command's whole help, of which pupil otherwise shows the everyday part.
const flagHelpAll = "--help-all"

// standIn is the annotation of a command that the other program runs. It is there for help, suggestions, completions and configuration files.
const standIn = "stand-in"

// asFront gives a program's root the name and the commands of pupil.
func asFront(root *cobra.Command) {
	program, own := root.Name(), slices.Clone(root.Commands())
	root.RemoveCommand(own...)
	root.Use, root.Short, root.Long = front.Name, "Train a small, fast model on your images, and use it", overview()
	for _, c := range front.Commands {
		cmd := &cobra.Command{Use: c.Name, Annotations: map[string]string{standIn: c.Program}, Run: func(*cobra.Command, []string) {}}
		if c.Program == program {
			cmd = own[slices.IndexFunc(own, func(o *cobra.Command) bool { return o.Name() == c.Name })]
		}
		cmd.Short = cmp.Or(c.Summary, cmd.Short)
		root.AddCommand(cmd)
	}
}

// overview is pupil's own help.
func overview() string {
	var b strings.Builder
	b.WriteString("Pupil trains a small, fast model on your images, with an ordinary CPU.\n\n" +
		"  pupil train photos/ flowers --minutes 5\n  pupil predict flowers new.jpg\n")
	var last front.Command
	for _, c := range front.Commands {
		switch {
		case c.Summary != "" && c.Group != last.Group:
			fmt.Fprintf(&b, "\n%s:\n", c.Group)
			fallthrough
		case c.Summary != "":
			fmt.Fprintf(&b, "  %-9s %s\n", c.Name, c.Summary)
		case c.Group != last.Group:
			fmt.Fprintf(&b, "\n%-11s %s", c.Group+":", c.Name)
		default:
			b.WriteString(", " + c.Name)
		}
		last = c
	}
	return b.String() + "\n\nSee pupil COMMAND --help. For a cluster, use coordinator and worker.\n"
}

// setFrontHelp shortens the help of pupil and of its everyday commands, unless the arguments ask for all of it.
func setFrontHelp(root *cobra.Command, args []string) {
	at := slices.Index(args, flagHelpAll)
	all := at >= 0 && !slices.Contains(args[:at], "--")
	if all {
		root.SetArgs(slices.Replace(slices.Clone(args), at, at+1, "--help"))
	}
	whole := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		var text strings.Builder
		out := cmd.OutOrStdout()
		cmd.SetOut(&text)
		switch c := front.Find(cmd.Name()); {
		case cmd == root:
			text.WriteString(root.Long)
		case all || cmd.Parent() != root || c == nil || c.About == "":
			whole(cmd, args)
		default:
			text.WriteString(briefHelp(cmd, c))
		}
		fmt.Fprint(out, front.Rename(text.String()))
	})
}

func briefHelp(cmd *cobra.Command, c *front.Command) string {
	flags := ""
	for _, described := range c.Flags {
		flags += fmt.Sprintf("  --%-18s %s", described[0], described[1])
		if value := cmd.Flag(strings.Fields(described[0])[0]).DefValue; !slices.Contains([]string{"", "0", "false", "[]"}, value) {
			flags += " (default " + value + ")"
		}
		flags += "\n"
	}
	return fmt.Sprintf("%s\n\nUsage:\n  %s\n\nExamples:\n%s\n\nEveryday flags:\n%s\nFor the other flags and the details, see %s %s.\n",
		c.About, cmd.UseLine(), c.Example, flags, cmd.CommandPath(), flagHelpAll)
}

// renameOutput makes a command's messages name pupil. Its standard output stays as it is if that is for another program to read.
func renameOutput(cmd *cobra.Command) {
	cmd.Root().SetErr(front.Writer{To: cmd.ErrOrStderr()})
	c, json := front.Find(strings.Fields(cmd.CommandPath() + " none")[1]), cmd.Flag("json")
	if c != nil && !c.Data && (json == nil || json.Value.String() != "true") {
		cmd.SetOut(front.Writer{To: cmd.OutOrStdout()})
	}
}
