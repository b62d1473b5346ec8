package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/data/target"
	"pupil/storage/dataset"
	"pupil/worker/student/images"
)

const layoutsHelp = "Folders and archives can have any layout that `coordinator init` reads, such as a label file."

// everyImage are the options of commands that answer for each image, whether it has a label or not.
func everyImage(guessNames bool) images.Options {
	return images.Options{SourceOptions: dataset.SourceOptions{All: true, Loose: true}, GuessNames: guessNames}
}

// openImages finds the images that a user names, and says what it understood. The set must be closed.
func openImages(cmd *cobra.Command, args []string, l *config.Labels, o images.Options) (*images.Set, error) {
	set, printed, err := openLabelled(cmd, args, l, o)
	if err == nil && !printed && set.Task == "" {
		printNotes(cmd, dataset.Lookalikes(set.Classes))
	}
	return set, err
}

// openLabelled is openImages for a caller that lists the classes. printed reports whether all of them are listed already, with their counts.
func openLabelled(cmd *cobra.Command, args []string, l *config.Labels, o images.Options) (set *images.Set, printed bool, err error) {
	if o.Columns, err = l.Columns(); err != nil {
		return nil, false, err
	}
	o.Labels, o.Assume, o.GuessNames = l.From, l.Assume, o.GuessNames && len(args) == 1
	if l.Task != target.Classes {
		o.Task = cmp.Or(o.Task, l.Task)
	}
	o.Say = func(line string) {
		printed = printed || !strings.HasPrefix(line, "note: ")
		fmt.Fprintln(cmd.ErrOrStderr(), plain.Short(plain.Text(line)))
	}
	if set, err = images.OpenLabelled(cmd.Context(), args, cmd.InOrStdin(), o); err != nil {
		return nil, false, config.Usage(err)
	}
	return set, printed && len(args) == 1 && len(set.Classes) > 0, nil
}

// onlyLabelled leaves out the unlabelled images of folders and datasets that have classes, and says so.
func onlyLabelled(cmd *cobra.Command, set *images.Set) (*images.Set, error) {
	labelled, n, err := set.WithoutUnlabelled(cmd.Context())
	if n > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "left out: %s without a label\n", plural.Count(n, "image"))
	}
	return labelled, err
}

// unmeasured counts the images that an accuracy leaves out by their class, which is "" for those without a label.
type unmeasured map[string]int

const unknownClass = "the classifier does not know"

// print says which they are. why completes "3 images labelled fox, which". Where no image has a label, nobody expects an accuracy.
func (u unmeasured) print(say func(string), measured int, why string) {
	const most = 5 // classes that are named
	var classes []string
	labelled := 0
	for _, class := range slices.Sorted(maps.Keys(u)) {
		if class != "" {
			classes, labelled = append(classes, plain.Text(class)), labelled+u[class]
		}
	}
	if len(classes) > most {
		classes = append(classes[:most], "...")
	}
	if labelled > 0 {
		say(fmt.Sprintf("left out of the accuracy: %s labelled %s, which %s", plural.Count(labelled, "image"), strings.Join(classes, ", "), why))
	}
	if u[""] > 0 && measured > 0 {
		say(fmt.Sprintf("left out of the accuracy: %s without a label", plural.Count(u[""], "image")))
	}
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
