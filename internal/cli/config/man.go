package config

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"pupil/internal/base/front"
)

// manCommand writes the program's manual pages, for packages. Their date is SOURCE_DATE_EPOCH, or today.
func manCommand(root *cobra.Command) *cobra.Command {
	return &cobra.Command{
		Use:    "man FOLDER",
		Short:  "Write man pages to a folder",
		Hidden: true,
		Args:   Args(1, "a folder"),
		RunE: func(_ *cobra.Command, args []string) error {
			for _, c := range root.Commands() {
				if c.Name() == "completion" || front.Active { // the first is for shells, and pupil has only one page
					root.RemoveCommand(c)
				}
			}
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			if err := doc.GenManTree(root, &doc.GenManHeader{Section: "1", Source: "Pupil", Manual: "Pupil"}, args[0]); err != nil {
				return fmt.Errorf("write man pages to %s: %w", args[0], err)
			}
			return nil
		},
	}
}
