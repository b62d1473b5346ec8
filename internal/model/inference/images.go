package inference

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/argument"
	"pupil/internal/data/images"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/source"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// Labels say where the labels of images are.
type Labels struct {
	From    string // a file, or folders, subfolders, names or none; "": they are found
	Task    string // "": it is detected
	Assume  string // words of package assume
	Columns labelfile.Columns

	Trained func() string // as in argument.Options
}

// OpenFor finds every image, and reads the labels for a task where there are any. Those that stand for a model's classes get their names.
func (c Console) OpenFor(ctx context.Context, t task.Task, classes, args []string, l Labels) (*images.Set, error) {
	o := EveryImage(t.Traits().ByClass)
	l.Task, o.Known = t.Name(), classes
	return c.OpenImages(ctx, args, l, o)
}

// EveryImage returns the options of commands that answer for each image, whether it has a label or not.
func EveryImage(guessNames bool) argument.Options {
	return argument.Options{All: true, Loose: true, GuessNames: guessNames}
}

// OpenImages finds the images that a user names, and says what it understood. The set must be closed.
func (c Console) OpenImages(ctx context.Context, args []string, l Labels, o argument.Options) (*images.Set, error) {
	set, printed, err := c.OpenLabelled(ctx, args, l, o)
	if err == nil && !printed && target.KindOf(set.Task).ByClass {
		c.Note(source.Lookalikes(set.Classes)...)
	}
	return set, err
}

// OpenGrouped is OpenImages for images that are to measure a model. They get their groups by the rule that the user has given, or else by that of the
// model's training images, if it fits them. Either may be "". It returns the rule that it has used.
func (c Console) OpenGrouped(ctx context.Context, args []string, l Labels, o argument.Options, given, trained string) (*images.Set, string, error) {
	if rule := cmp.Or(given, trained); rule != "" {
		grouped := o
		grouped.Groups = &rule
		set, err := c.OpenImages(ctx, args, l, grouped)
		if given != "" || !errors.Is(err, source.ErrNoGroups) {
			return set, rule, err
		}
		c.Note(fmt.Sprintf("the training images were grouped by %q, which gives these images no groups; if they have any, name them with --groups", rule))
	}
	set, err := c.OpenImages(ctx, args, l, o)
	return set, "", err
}

// OpenLabelled is OpenImages for a caller that lists the classes. printed reports whether all of them are listed already, with their counts.
func (c Console) OpenLabelled(ctx context.Context, args []string, l Labels, o argument.Options) (set *images.Set, printed bool, err error) {
	o.Labels, o.Columns, o.Assume, o.GuessNames = l.From, l.Columns, l.Assume, o.GuessNames && len(args) == 1
	o.Trained = l.Trained
	if t, err := tasks.Find(l.Task); err != nil || !t.Traits().ByClass {
		o.Task = cmp.Or(o.Task, l.Task)
	}
	o.Say = func(line string) {
		printed = printed || !strings.HasPrefix(line, "note: ")
		fmt.Fprintln(c.Err, plain.Short(plain.Text(line)))
	}
	if set, err = argument.OpenLabelled(ctx, args, c.In, o); err != nil {
		return nil, false, usage.Mark(err)
	}
	return set, printed && len(args) == 1 && len(set.Classes) > 0, nil
}

// OnlyLabelled leaves out the unlabelled images of folders and datasets that have classes, and says so.
func (c Console) OnlyLabelled(ctx context.Context, set *images.Set) (*images.Set, error) {
	labelled, n, err := set.WithoutUnlabelled(ctx)
	if n > 0 {
		fmt.Fprintf(c.Err, "left out: %s without a label\n", plural.Count(n, "image"))
	}
	return labelled, err
}

// Unmeasured counts the images that an accuracy leaves out by their class, which is "" for those without a label.
type Unmeasured map[string]int

// UnknownClass is the usual reason for Print.
const UnknownClass = "the classifier does not know"

// Print says which images were left out. why completes "3 images labelled fox, which". Where no image has a label, nobody expects an accuracy.
func (u Unmeasured) Print(say func(string), measured int, why string) {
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

// PrintClasses prints the classes of a set with their counts.
func (c Console) PrintClasses(ctx context.Context, set *images.Set) error {
	if set.Count < 0 {
		return nil
	}
	census, err := set.Census(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintln(c.Err, census)
	c.Note(source.Lookalikes(set.Classes)...)
	return nil
}

// ClassName returns the name of a label, or "" if there is none.
func ClassName(classes []string, label int) string {
	if label < 0 || label >= len(classes) {
		return ""
	}
	return classes[label]
}
