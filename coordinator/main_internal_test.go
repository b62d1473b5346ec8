package main

import (
	"slices"
	"testing"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
)

func TestCommandsAreListed(t *testing.T) {
	root, names := &cobra.Command{}, []string{}
	addCommands(root)
	for _, c := range root.Commands() {
		names = append(names, c.Name())
	}
	if slices.Sort(names); !slices.Equal(names, slices.Sorted(slices.Values(config.Commands["coordinator"]))) {
		t.Errorf("config.Commands should have %q", names)
	}
}
