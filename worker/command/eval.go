package command

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"pupil/internal/base/progress"
	"pupil/internal/base/system"
	"pupil/internal/cli/config"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/learn/confidence"
	"pupil/internal/model/inference"
	"pupil/worker/evaluation"
)

// evalRequest is what the command was asked.
type evalRequest struct {
	use
	full            bool
	write, progress bool
	brief           bool
	html, teacher   string
	jobFile         string
	against         string
	minRecall       confidence.Recalls
	trial           evaluation.Trial
	best            job.Evaluate // only its Best and limits
	train, test     []string
	life            func(context.Context, *cobra.Command) context.Context
}

func evalCommand() *cobra.Command {
	var j evalRequest
	cmd := &cobra.Command{
		Use:   "eval RUN|STUDENT",
		Short: "Measure a model, or say which of two to ship",
		Long: "Eval measures the student of a finished RUN on its held-out images, and compares it with its teacher. With --test,\n" +
			"it measures any model on your own labelled images instead. For two classes it also gives the AUC.\n\n" +
			"With --against, it compares the model with an old one on the --test images that neither has learned, and says which\n" +
			"to ship. It prints each class, the difference with its 95% margin, the time per image and the size. Uneven classes\n" +
			"are judged by their mean recall. Networks without a classifier are compared by how well they tell identities apart.\n" +
			"The advice is to ship only if the images show that the new model has lost no more than --max-loss.\n\n" +
			"With --min-recall, or for a model that has one, eval gives the recall that is reached and the false alarms. These\n" +
			"then lead a comparison, in which both models must have the same recall.\n\n" +
			"For a network without a classifier, eval reports how well its features separate the classes. The full evaluation\n" +
			"has k-NN for several k, a linear probe, retrieval, pair verification, clustering, and robustness to rotation,\n" +
			"occlusion and brightness at five strengths. Such a network gets it with --html, or with --train and --test. A\n" +
			"classifier gets it only with --full.\n\n" +
			"--html writes a self-contained report with the score, the weakest classes and the worst mistakes. For two classes\n" +
			"it draws recall against false alarms. With --against, it shows the images whose answers have changed.\n\n" +
			"--train and --test take labelled images as paths or URLs. Of a dataset with splits, each takes its own.\n" + layoutsHelp + cacheHelp + "\n\n" +
			"Exit codes: 0 the model was measured, and with --against it may be shipped; 4 keep the old model; 6 the comparison\n" +
			"cannot judge; 5 the model of --best misses --min-accuracy; 1 the evaluation failed; 2 usage error.",
		Example: "  pupil eval flowers --html report.html\n" +
			"  pupil eval flowers --test new-photos/ --json\n" +
			"  pupil eval flowers-2 --against flowers --test new-photos/ --html changes.html\n" +
			"  pupil eval flowers-2 --against flowers --test new-photos/ --max-loss 3 --min-accuracy 0.9\n" +
			"  pupil eval parts --test new-parts/ --min-recall defective=0.98\n" +
			"  pupil eval flowers --best --max-ms 100\n" +
			"  pupil eval flowers --best --min-accuracy 0.9\n" +
			"  pupil eval flowers/student --train photos/ --test held-out/ --teacher models/resnet50 --full",
		Args: config.Args(1, "the folder of a run or of a student"),
		RunE: func(cmd *cobra.Command, args []string) error { return j.run(cmd, args[0]) },
	}
	j.life = endWithStdin(cmd)
	j.flags(cmd)
	f := cmd.Flags()
	f.BoolVar(&j.full, "full", false, "also measure the features by k-NN, retrieval, verification and clustering, and their robustness")
	f.Bool("corruptions", true, "include robustness to corruptions in the full evaluation; for a transformer, or in a shorter evaluation\nwith --train or --html, only if this flag is given")
	f.BoolVar(&j.write, "write", false, "add the files that pupil run writes but a cluster does not: a classifier for the student, if it\n"+
		"has none, and "+evaluate.MistakesFile+" with its worst mistakes; for masks and boxes, a sheet of predictions and the\n"+
		"boxes' threshold")
	f.BoolVar(&j.brief, "brief", false, "measure only what the verdict on a RUN needs, as the job key evaluate.brief does")
	f.BoolVar(&j.progress, "progress", false, "report progress on a RUN, even if standard error is not a terminal")
	f.StringVar(&j.html, "html", "", "write an HTML report to this file: accuracy, weakest classes, mistakes and all other results")
	f.StringArrayVar(&j.train, "train", nil, "labelled images to fit the classifiers on (repeatable)")
	f.StringArrayVar(&j.test, "test", nil, "labelled images to evaluate on (repeatable)")
	f.StringVar(&j.against, "against", "", "old model to compare with on the --test images; the exit code is 0 only if the new one may be shipped")
	f.StringVar(&j.trial.Groups, "groups", "", "count the --test images of one patient, part or day as a group, and leave out the groups that were learned:\n"+
		"a column of a table, a regular expression on the path with the group in parentheses, or none (default: as in training)")
	f.StringArrayVar(&j.trial.Rename, "rename", nil, "with --against, a class that the new model calls differently: OLD=NEW; repeat it for each part of a split or a merge\n"+
		"(default: as pupil update has recorded)")
	config.MaxLossFlag(f, &j.trial.MaxLoss, "with --against")
	f.BoolVar(&j.trial.Identities, "identities", false, "with --against, compare the features as a gallery uses them: each image gets the label of the nearest other\n"+
		"(default: if a model has no classifier)")
	f.StringVar(&j.jobFile, "job", "", "job file with the current location of the RUN's images and teacher, if they have moved")
	f.StringVar(&j.teacher, "teacher", "", "folder or URL of a teacher to compare with (default: the run's)")
	config.BestFlag(f, &j.best.Best, "as --write, and replace RUN/best by the most accurate model within --max-ms and --max-mb, or else the cheapest\n"+
		"within a point of the most accurate")
	f.Float64Var(&j.best.MaxMS, "max-ms", 0, "with --best, the mean milliseconds that the model may take per image, on one core of this machine (default: the run's own)")
	f.Float64Var(&j.best.MaxMB, "max-mb", 0, "with --best, the megabytes that its weights may take (default: the run's own)")
	config.MinAccuracyFlag(f, &j.best.MinAccuracy, "with --against, the least that the new model must score;\nwith --best, take")
	teacherShareFlag(f)
	config.AddMinRecall(f, &j.minRecall, "the model's own")
	return cmd
}

func (j *evalRequest) run(cmd *cobra.Command, from string) error {
	runner, err := j.start(cmd)
	if err != nil {
		return err
	}
	comparer := evaluation.Comparer{Runner: runner, Teacher: j.teacher, HTML: j.html, JSON: j.json, Full: j.full, Corruptions: given(cmd, "corruptions", cmd.Flags().GetBool)}
	comparer.TeacherShare, comparer.MinRecall = given(cmd, "teacher-share", cmd.Flags().GetFloat64), j.minRecall
	if j.html != "" && !inference.IsFolder(filepath.Dir(j.html)) {
		return config.Usagef("--html is %q, but the folder %s does not exist; create it, or choose another", j.html, filepath.Dir(j.html))
	}
	if err := cmp.Or(j.checkBest(), j.checkTest(cmd), inference.CheckRewritable("--html", j.html, inference.IsReport)); err != nil {
		return err
	}
	cmd.SetContext(j.life(cmd.Context(), cmd))
	if j.trial.Runner, j.trial.Choice, j.trial.HTML, j.trial.JSON = runner, comparer.Choice, j.html, j.json; j.test != nil && j.train == nil {
		return j.try(cmd, from)
	}
	folder, err := console(cmd).OpenFolder(cmd.Context(), from)
	if err != nil {
		return err
	}
	switch isRun, err := evaluate.IsRun(cmd.Context(), folder); {
	case j.train != nil:
		m, err := openLikeHead(cmd, from)
		if err != nil {
			return err
		}
		return comparer.Model(cmd.Context(), m, from, j.train, j.test)
	case !isRun:
		return config.Usagef("%s is not a run: %w; to evaluate a model, give labelled images with --test", from, err)
	case err != nil:
		return err
	case cmd.Flags().Changed("size"):
		return config.Usagef("%s is a run, whose job sets the images and their size; remove --size, or give other images with --test", from)
	case comparer.TeacherShare != nil:
		return config.Usagef("--teacher-share is for a cascade, but %s is a run; give the folder %[1]s/best, with --test", from)
	case runner.Faces.Wanted != nil:
		runner.Note("--faces is ignored: a run is measured on its images as they were packed")
	}
	run, err := evaluate.Open(cmd.Context(), folder, from, j.jobFile)
	if err != nil {
		return err
	}
	if v := &run.Job.Spec.Evaluate; j.best.Best != "" {
		if err := j.askForBest(cmd, run); err != nil {
			return err
		}
		j.write, j.brief = true, j.brief || v.Brief
	}
	switch t := run.Job.Task; {
	case t.Traits().ByClass && (j.full || j.html != ""):
		return comparer.Run(cmd.Context(), run)
	case j.full:
		return config.Usagef("--full compares classes, and the task of %s is %s; leave it out", from, t.Name())
	}
	return j.evaluate(cmd, run, from)
}

// askForBest puts the choice into a run's job. The limits and the accuracy that the run was trained with stay, unless the flags have others.
func (j *evalRequest) askForBest(cmd *cobra.Command, run *evaluate.Run) error {
	limits, err := run.Limits(cmd.Context())
	v := &run.Job.Spec.Evaluate
	own := func(flag string, given, trained float64) float64 {
		if cmd.Flags().Changed(flag) || trained == 0 {
			return given
		}
		j.runner.Note(fmt.Sprintf("keeping the run's --%s %g; --%[1]s 0 lifts it", flag, trained))
		return trained
	}
	v.Best, v.MaxMS, v.MaxMB = j.best.Best, own("max-ms", j.best.MaxMS, limits.Milliseconds), own("max-mb", j.best.MaxMB, limits.Megabytes)
	v.MinAccuracy = own("min-accuracy", j.best.MinAccuracy, v.MinAccuracy)
	return err
}

func (j *evalRequest) checkBest() error {
	switch v := j.best; {
	case !(v.MaxMS >= 0 && v.MaxMB >= 0 && v.MaxMS+v.MaxMB < math.MaxFloat32):
		return config.Usagef("--max-ms is %g and --max-mb is %g; each must be above 0, or 0 for no limit", v.MaxMS, v.MaxMB)
	case v.Best == "" && v.MaxMS+v.MaxMB > 0:
		return config.Usagef("--max-ms and --max-mb bound the model of --best; add that, or leave them out")
	case v.Best == "" && v.MinAccuracy > 0 && j.against == "":
		return config.Usagef("--min-accuracy chooses the model of --best, or is a floor for --against; add one of these, or leave it out")
	case v.Best != "" && (j.full || j.html != "" || len(j.train)+len(j.test) > 0):
		return config.Usagef("--best chooses by a run's own held-out images; leave out --full, --html, --train and --test")
	}
	return nil
}

// checkTest refuses flags that do not suit the images that were given.
func (j *evalRequest) checkTest(cmd *cobra.Command) error {
	ofRun, ofFeatures := changed(cmd, "write", "brief", "job"), changed(cmd, "full", "corruptions", "teacher")
	switch ofPair, alone := changed(cmd, "rename", "identities", "max-loss"), j.test != nil && j.train == nil; {
	case slices.Contains(j.test, "-"):
		return config.Usagef("--test cannot be standard input; give a folder or an archive")
	case cmd.Flags().Changed("against") && (j.against == "" || !alone):
		return config.Usagef("--against takes the old model, and needs --test with labelled images that are new to both models, but no --train")
	case len(ofPair) > 0 && j.against == "":
		return config.Usagef("--%s is for a comparison; add --against with the old model, or leave it out", ofPair[0])
	case j.train != nil && j.test == nil:
		return config.Usagef("--train fits classifiers to measure on other images; give those with --test")
	case !alone && j.trial.Groups != "":
		return config.Usagef("--groups is for the images of --test without --train; leave it out")
	case alone && len(ofRun) > 0:
		return config.Usagef("--%s is for a run's own held-out images; leave out either that or --test", ofRun[0])
	case alone && len(ofFeatures) > 0:
		return config.Usagef("--%s is for measuring features, which needs images with --train and no --against; or leave it out", ofFeatures[0])
	}
	return nil
}

// try measures a model on the images of --test, beside the old one if there is one.
func (j *evalRequest) try(cmd *cobra.Command, from string) error {
	m, err := openStudent(cmd, from)
	if err != nil {
		return err
	}
	if j.against == "" {
		return j.trial.Alone(cmd.Context(), evaluation.Entrant{Name: from, Model: m}, j.test)
	}
	old, err := openStudent(cmd, j.against)
	if err != nil {
		return fmt.Errorf("--against: %w", err)
	}
	j.trial.MinAccuracy, j.trial.Flags = j.best.MinAccuracy, changed(cmd, "size", "int8", "teacher-share")
	r, err := j.trial.Compare(cmd.Context(), evaluation.Entrant{Name: j.against, Model: old}, evaluation.Entrant{Name: from, Model: m}, j.test)
	if err != nil {
		return err
	}
	return config.Decided(r.Decision)
}

func (j *evalRequest) evaluate(cmd *cobra.Command, run *evaluate.Run, from string) error {
	o, stop := evaluation.Options{Threads: j.runner.Threads, Cache: j.runner.Cache, Brief: j.brief, Write: j.write, HTML: j.html, MinRecall: j.minRecall}, func() {}
	if _, terminal := config.Terminal(cmd.ErrOrStderr()); terminal || j.progress {
		o.Progress, stop = progress.ReportStatus(func(status string) { j.runner.Note(status) })
	}
	report, err := evaluation.Evaluate(cmd.Context(), run, o)
	stop()
	if err != nil {
		return err
	}
	j.runner.CountCached(report.Cached, j.runner.Say)
	if j.json {
		err = json.NewEncoder(cmd.OutOrStdout()).Encode(report)
	} else {
		evaluation.Print(cmd.OutOrStdout(), report)
		fmt.Fprint(cmd.OutOrStdout(), report.Choice.Text(system.Quote(from)))
	}
	if j.html != "" && !j.json {
		fmt.Fprintf(cmd.OutOrStdout(), "\nwrote the report to %s\n", j.html)
	}
	if err == nil && j.best.Best != "" {
		return config.Short(report.Shortfall())
	}
	return err
}
