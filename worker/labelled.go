package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"pupil/internal/config"
	"pupil/internal/plain"
	"pupil/storage/dataset"
	"pupil/worker/student/images"
)

const layoutsHelp = "Folders and archives can have any layout that `coordinator init` reads, such as a label file.\n"

// openLabelled finds images to learn from, and says what it understood. told reports whether that includes all classes with their counts.
func openLabelled(cmd *cobra.Command, args []string, l *config.Labels, guessNames bool) (set *images.Set, printed bool, err error) {
	columns, err := l.Columns()
	if err != nil {
		return nil, false, err
	}
	set, err = images.OpenLabelled(cmd.Context(), args, cmd.InOrStdin(), images.Options{
		SourceOptions: dataset.SourceOptions{Labels: l.From, Columns: columns}, GuessNames: guessNames,
		Say: func(line string) {
			printed = true
			fmt.Fprintln(cmd.ErrOrStderr(), plain.Short(plain.Text(line)))
		},
	})
	if err != nil {
		return nil, false, config.Usage(err)
	}
	return set, printed && len(args) == 1 && len(set.Classes) > 0, nil
}

// printClasses prints the classes of a set with their counts.
func printClasses(cmd *cobra.Command, set *images.Set) error {
	if set.Count < 0 {
		return nil
	}
	census, err := set.Census(cmd.Context())
	if err != nil {
		return err
	}
	fmt.Fprintln(cmd.ErrOrStderr(), census)
	for _, note := range dataset.Lookalikes(set.Classes) {
		fmt.Fprintln(cmd.ErrOrStderr(), "note: "+note)
	}
	return nil
}
