package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/plan"
	"pupil/coordinator/plan/lineage"
	"pupil/coordinator/run/project"
	"pupil/internal/base/interrupt"
	"pupil/internal/cli/config"
	"pupil/internal/learn/unsure"
	"pupil/internal/task"
)

func updateCommand() *cobra.Command {
	var update plan.Update
	var exactly bool
	var g gate
	f := newTrainFlags()
	cmd := &cobra.Command{
		Use:   "update JOB [IMAGES [FOLDER]]",
		Short: "Continue a student with more images, corrected labels or new classes",
		Long: "Update makes a job that continues a finished student, trains it, and compares the old and the new student class by\n" +
			"class. The student keeps its size, its preprocessing and the order of its classes. Nothing in JOB is changed.\n" +
			"For a new class, it trains the student afresh, with the teacher's features that it has already.\n\n" +
			"JOB is a folder of `pupil train`, `init` or `run`, or a student. The new student goes into FOLDER. Without\n" +
			"FOLDER, updates go into JOB-2, JOB-3 and so on, and each continues the last one that its comparison did not\n" +
			"reject. With --exactly, or if JOB is a symbolic link to a model, the update continues that very student.\n\n" +
			"IMAGES are laid out as for `pupil train`. They may be only the new ones, or the whole grown collection: old\n" +
			"images are recognised by their content, and take the label that they have now. Held-out images stay held out.\n" +
			"The old images come from the job's own copy or, if that is gone, from the few exemplars that its run has kept.\n\n" +
			"A class whose images come back under other labels is renamed, split or merged; --reclassify says so where they do not.\n" +
			"Labels that seem to be swapped stop the update, unless you pass --assume intended.\n\n" +
			"With --unlabelled or --site, IMAGES may be left out. A cascade's folder of --keep-unsure (see pupil predict) has the\n" +
			"teacher's features of its images, so they are not computed again. Without IMAGES, any labels that you gave them in\n" +
			"the studio count.\n\n" +
			"With --gate, the new student replaces the model in use only if test images show that it is good enough. --json then\n" +
			"prints the comparison and the shipment as further objects.\n\n" +
			"If nothing is new, no student is made. After Ctrl-C or a crash, the same command continues.\n\n" +
			"Exit codes: 0 the student is finished or nothing is new, 1 training failed or was stopped, 2 usage error, 5 the model\n" +
			"misses --min-accuracy. With --gate, 4 the old model is kept, 6 the new one could not be judged.",
		Example: "  pupil update flowers more-photos/\n" +
			"  pupil predict flowers-2/student new/\n\n" +
			"  pupil update flowers few/ spring --unlabelled many/ --minutes 10\n" +
			"  pupil update flowers --unlabelled unsure/ --minutes 10\n" +
			"  pupil update flowers --site greenhouse/\n" +
			"  pupil update flowers photos/ --replace\n" +
			"  pupil update live more-photos/ --gate test-photos/\n" +
			"  pupil update flowers --reclassify tulip=bulb,crocus=bulb\n" +
			"  pupil update flowers-2 more-photos/ --exactly\n" +
			"  pupil update flowers more-photos/ --for-cluster\n" +
			"  pupil update flowers s3://bucket/more-photos --for-cluster",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 && (f.job.given.Unlabelled != "" || len(f.job.given.Sites)+len(update.Reclassify) > 0) {
				return nil
			}
			return config.Args(min(max(len(args), 2), 3), "a job's folder, a folder of images, --unlabelled or --site, and optionally a folder for the new student")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			update.From, f.job.given.Update = args[0], &update
			images, folder := append(args, "")[1], strings.Join(args[min(2, len(args)):], "")
			c, err := f.job.config(cmd, images, folder)
			if err == nil && len(args) == 1 {
				err = onlyUnlabelled(&c)
			}
			if err != nil {
				return err
			}
			c.Pictures, c.Unlabelled = cmp.Or(unsure.Sorted(c.Pictures), c.Pictures), cmp.Or(unsure.Sorted(c.Unlabelled), c.Unlabelled)
			if err := g.check(args[0], &f.run); err != nil {
				return err
			}
			if folder, err = f.update(cmd, c, exactly); err != nil {
				return err
			}
			return g.pass(cmd, c, args[0], folder, f.run.json)
		},
	}
	flags, c := cmd.Flags(), &f.job.given
	f.job.addImages(flags)
	flags.Float64Var(&c.Minutes, "minutes", 0, "time budget for everything but downloads, in minutes (default: a share of the first run's steps, or all of them for a new class)")
	flags.Float64Var(&c.HoldOut, "hold-out", 0, "fraction of the new images to hold out, or 0 for none (default: as of the old ones)")
	flags.StringVar(&c.Teacher, "teacher", "", "trained network to learn from, as for pupil train but not a file of features, or none (default: the old job's)")
	flags.StringSliceVar(&c.Classes, "classes", nil, "comma-separated names of new classes, for a student that was trained from class names")
	flags.StringSliceVar(&c.Rename, "rename", nil, "read a label of IMAGES as another class: LABEL=CLASS, comma-separated (default: capitals and Label Studio's aliases are recognised)")
	flags.StringSliceVar(&update.Reclassify, "reclassify", nil, "rename, split or merge the student's classes: OLD=NEW, comma-separated, such as cat=Bengal,cat=Persian or cat=pet,dog=pet (default: as the old images among IMAGES show)")
	flags.BoolVar(&update.Replace, "replace", false, "IMAGES are the whole collection: drop the old images and classes that it lacks")
	flags.BoolVar(&exactly, "exactly", false, "continue JOB's own student, even if it has later updates")
	g.add(flags)
	f.add(cmd)
	return cmd
}

// onlyUnlabelled makes the images of --unlabelled those of an update that has no others. Only kept images that were labelled in the studio have labels.
func onlyUnlabelled(c *plan.Config) error {
	if c.Update.Replace || c.Labels != "" {
		return config.Usagef("--replace and --labels are about IMAGES, which are missing; give them after the job's folder")
	}
	if c.Pictures, c.Unlabelled = c.Unlabelled, ""; unsure.Sorted(c.Pictures) == "" {
		c.Labels = plan.None
	}
	return nil
}

// update finds the student to continue, and trains its successor here or on a cluster. It returns the successor's folder, or "" if nothing is new.
func (f *trainFlags) update(cmd *cobra.Command, c plan.Config, exactly bool) (folder string, err error) {
	ctx, stop := interrupt.Context(cmd.Context())
	defer stop()
	if f.machine.cluster {
		client, err := f.machine.client.open()
		if err != nil {
			return "", err
		}
		defer client.Close()
		f.planned = remoteOf(cmd, client).PrepareUpdate(ctx, &c)
		defer f.planned()
	}
	c, err = project.Continue(ctx, c, choices(cmd), exactly)
	if ctx.Err() != nil {
		return "", errors.New("interrupted; nothing was written")
	} else if err != nil {
		return "", config.Usage(err)
	}
	stop()
	err = f.start(cmd, c)
	if nothing, ok := errors.AsType[*plan.NothingNew](err); ok {
		return "", f.printNothingNew(cmd, nothing)
	}
	return c.Folder, err
}

// printNothingNew names the student that stays. Its folders are absolute in the JSON, as they are in a run's summary.
func (f *trainFlags) printNothingNew(cmd *cobra.Command, n *plan.NothingNew) error {
	sentence := fmt.Sprintf("Nothing is new: %v.\n", n)
	if !f.run.json {
		_, err := io.WriteString(cmd.OutOrStdout(), sentence)
		return err
	}
	fmt.Fprint(cmd.ErrOrStderr(), sentence)
	student, err := filepath.Abs(n.Student)
	if err != nil {
		return err
	}
	return printJSON(cmd.OutOrStdout(), struct {
		NothingNew bool   `json:"nothing_new"`
		Folder     string `json:"folder"`
		Student    string `json:"student"`
		Known      int    `json:"known"`
	}{true, lineage.Home(student), student, n.Known})
}

// printChanges says what an update changes; nil: the job is none.
func printChanges(w io.Writer, c *plan.Changes) {
	const listed = 8
	if c == nil {
		return
	}
	parts := []string{count(c.New, "new image")}
	add := func(n int, text string) {
		if n > 0 {
			parts = append(parts, text)
		}
	}
	add(c.Relabelled, fmt.Sprint(c.Relabelled, " relabelled"))
	add(c.Removed, fmt.Sprint(c.Removed, " removed"))
	add(c.Old-c.Relabelled, fmt.Sprint(c.Old-c.Relabelled, " as before"))
	add(len(c.Added), fmt.Sprintf("%s (%s)", count(len(c.Added), "new class"), task.Some(c.Added, listed)))
	var renamed []string
	for _, class := range slices.Sorted(maps.Keys(c.Renamed)) {
		renamed = append(renamed, class+" to "+c.Renamed[class])
	}
	add(len(renamed), fmt.Sprintf("%s (%s)", count(len(renamed), "renamed class"), task.Some(renamed, listed)))
	var reclassified []string
	for _, class := range slices.Sorted(maps.Keys(c.Reclassified)) {
		reclassified = append(reclassified, class+" into "+strings.Join(c.Reclassified[class], " + "))
	}
	add(len(reclassified), fmt.Sprintf("%s (%s)", count(len(reclassified), "split or merged class"), task.Some(reclassified, listed)))
	add(len(c.Dropped), fmt.Sprintf("%s (%s)", count(len(c.Dropped), "dropped class"), task.Some(c.Dropped, listed)))
	fmt.Fprintln(w, strings.Join(parts, ", "))
}
