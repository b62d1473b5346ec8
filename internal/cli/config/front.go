package config

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/base/front"
)

// This file puts pupil together; see package front.

// flagHelpAll asks for a command's whole help, of which pupil otherwise shows the everyday part.
const flagHelpAll = "--help-all"

// Front runs pupil, whose commands it takes from the two programs. It returns the exit code.
func Front(coordinator, worker Program) int {
	front.Active = true
	programs := map[string]Program{front.Coordinator: coordinator, front.Worker: worker}
	root := &cobra.Command{Use: front.Name, Short: "Train a small, fast model on your images, and use it", Long: overview()}
	for _, c := range front.Commands {
		home := programs[c.Program].Root
		cmd := child(home, c.Name)
		home.RemoveCommand(cmd)
		cmd.Short, cmd.GroupID = cmp.Or(c.Summary, cmd.Short), ""
		cmd.PersistentFlags().AddFlagSet(home.PersistentFlags())
		root.AddCommand(cmd)
	}
	asked, _, _ := root.Find(os.Args[1:]) // Run reports an unknown command.
	if c := front.Find(topName(asked)); c != nil {
		return programs[c.Program].Run(root)
	}
	return coordinator.Run(root)
}

// topName returns the name of the root's child that a command is, or lies below. It is "" for the root.
func topName(cmd *cobra.Command) string { return append(strings.Fields(cmd.CommandPath()), "")[1] }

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
		switch c := front.Find(cmd.Name()); {
		case cmd == root:
			fmt.Fprint(cmd.OutOrStdout(), root.Long)
		case all || cmd.Parent() != root || c == nil || c.About == "":
			whole(cmd, args)
		default:
			fmt.Fprint(cmd.OutOrStdout(), briefHelp(cmd, c))
		}
	})
}

func briefHelp(cmd *cobra.Command, c *front.Command) string {
	var flags strings.Builder
	for _, described := range c.Flags {
		fmt.Fprintf(&flags, "  --%-18s %s", described[0], described[1])
		if value := cmd.Flag(strings.Fields(described[0])[0]).DefValue; !slices.Contains([]string{"", "0", "false", "[]"}, value) {
			flags.WriteString(" (default " + value + ")")
		}
		flags.WriteString("\n")
	}
	return fmt.Sprintf("%s\n\nUsage:\n  %s\n\nExamples:\n%s\n\nEveryday flags:\n%s\nFor the other flags and the details, see %s %s.\n",
		c.About, cmd.UseLine(), c.Example, flags.String(), cmd.CommandPath(), flagHelpAll)
}
