package command

import (
	"flag"
	"slices"
	"testing"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/cli/helppage"
	"pupil/internal/tools/testfile"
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

var updatePage = flag.Bool("update", false, "regenerate docs/commands.md and the keywords of the Python package")

func TestCommandsPage(t *testing.T) {
	root := &cobra.Command{Use: "coordinator"}
	addCommands(root)
	testfile.Generated(t, "../../docs/commands.md", root.Name(), helppage.Markdown(root), *updatePage, "go test ./coordinator/command -run CommandsPage -update")
}

// TestKeywords keeps the Python package in step with the flags.
func TestKeywords(t *testing.T) {
	train, update := trainCommand(), updateCommand()
	new(cobra.Command{Use: "coordinator"}).AddCommand(train, update)
	text := helppage.KeywordsHeader + helppage.Keywords("Train", train, "json") + helppage.Keywords("Update", update, "json", "gate", "max-loss")
	testfile.Golden(t, "../../deploy/python/pupil_vision/_coordinator.py", text, *updatePage, "go test ./coordinator/command -run Keywords -update")
}
