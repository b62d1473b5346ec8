package config

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/base/front"
)

// AddGroup adds commands that --help lists under a title.
func AddGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, c := range commands {
		c.GroupID = title
	}
	root.AddCommand(commands...)
}

// groupedUsage adapts cobra's template for scripts that read the commands from "Available Commands:" to the next empty line. It keeps that heading, and
// separates the groups with a line that holds a space.
var groupedUsage = strings.NewReplacer(
	"{{range $group := .Groups}}\n\n", "\n\nAvailable Commands:{{range $group := .Groups}}\n \n",
	"\n\nAdditional Commands:", "\n \nOther:",
	".FlagUsages", " | flagHelp",
)

func init() { cobra.AddTemplateFunc("flagHelp", flagHelp) }

// refuseUnknown makes a misspelt subcommand a usage error, at every level. Refused arguments get a hint if the other program may take them.
func refuseUnknown(cmd *cobra.Command) {
	for _, c := range cmd.Commands() {
		refuseUnknown(c)
	}
	if check := cmd.Args; check != nil {
		cmd.Args = func(cmd *cobra.Command, args []string) error { return withNamesake(cmd, check(cmd, args)) }
	}
	if cmd.Runnable() || !cmd.HasSubCommands() {
		return
	}
	cmd.Args, cmd.SuggestionsMinimumDistance = cobra.ArbitraryArgs, 2
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return cmd.Help()
		}
		return unknownCommand(cmd, args[0])
	}
}

func unknownCommand(parent *cobra.Command, name string) error {
	if other := elsewhere(parent, name); other != "" {
		return Usagef("%s has no command %q, but %s has; run %[3]s %[2]s", parent.CommandPath(), name, other)
	}
	hint := ""
	if near := parent.SuggestionsFor(name); len(near) > 0 {
		hint = fmt.Sprintf("did you mean %s? ", strings.Join(near, " or "))
	}
	return Usagef("%s has no command %q; %ssee %s --help", parent.CommandPath(), name, hint, parent.CommandPath())
}

// setHelp installs the grouped help. Asking for the help of an unknown command sets *failure, because cobra's help cannot return an error.
func setHelp(root *cobra.Command, failure *error) {
	root.SetUsageTemplate(groupedUsage.Replace(root.UsageTemplate()))
	if front.Active {
		setFrontHelp(root, os.Args[1:])
	}
	help := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		name := cmd.Flags().Arg(0)
		if asked, _, err := root.Find([]string{"help"}); err == nil && elsewhere(root, asked.Flags().Arg(0)) != "" {
			name = asked.Flags().Arg(0)
		}
		if cmd == root && name != "" && child(root, name) == nil {
			*failure = unknownCommand(root, name)
			return
		}
		help(cmd, args)
	})
}
