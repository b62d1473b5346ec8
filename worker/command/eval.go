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
	best            job.Evaluate // only its Best and limits
	train, test     []string
	life            func(context.Context, *cobra.Command) context.Context
}

func evalCommand() *cobra.Command {
	var j evalRequest
	cmd := &cobra.Command{
		Use:   "eval RUN|STUDENT",
		Short: "Evaluate a student and compare it with its teacher",
		Long: "Eval measures how well a student's pooled features separate the classes. Given the folder or URL of a finished\n" +
			"RUN, it reports k-NN and linear probe accuracy on the held-out images for the teacher, the student before\n" +
			"training, and the trained student.\n\n" +
			"For tags, a number, masks or boxes it reports the student's score on the held-out images instead.\n\n" +
			"The full evaluation adds k-NN for several k, the model's own classifier, confusions, retrieval, pair\n" +
			"verification, clustering, and robustness to rotation, occlusion and brightness at five strengths. It runs with\n" +
			"--full or --html, or when you give a STUDENT folder with your own --train and --test images.\n\n" +
			"--html writes a self-contained report. It starts with the student's accuracy, weakest classes, misclassified\n" +
			"images and confusion matrix, followed by all other results and plots. For a RUN of another task, it has the score\n" +
			"and the worst mistakes.\n\n" +
			"--train and --test take labelled images as paths or URLs. Of a dataset with splits, each takes its own.\n" + layoutsHelp + cacheHelp,
		Example: "  pupil eval runs/fashion-20260102-150405 --json\n" +
			"  pupil eval runs/fashion-20260102-150405 --html report.html\n" +
			"  pupil eval flowers --best --max-ms 100\n" +
			"  pupil eval runs/one/student --train photos/ --test held-out/ --teacher models/resnet50 --html report.html",
		Args: config.Args(1, "the folder of a run or of a student"),
		RunE: func(cmd *cobra.Command, args []string) error { return j.run(cmd, args[0]) },
	}
	j.life = endWithStdin(cmd)
	j.flags(cmd)
	f := cmd.Flags()
	f.BoolVar(&j.full, "full", false, "run the full evaluation on a RUN")
	f.Bool("corruptions", true, "include robustness to corruptions in the full evaluation; for a transformer, only if this flag is given")
	f.BoolVar(&j.write, "write", false, "add the files that pupil run writes but a cluster does not: a classifier for the student, if it\n"+
		"has none, and "+evaluate.MistakesFile+" with its worst mistakes; for masks and boxes, a sheet of predictions and the\n"+
		"boxes' threshold")
	f.BoolVar(&j.brief, "brief", false, "measure only what the verdict on a RUN needs, as the job key evaluate.brief does")
	f.BoolVar(&j.progress, "progress", false, "report progress on a RUN, even if standard error is not a terminal")
	f.StringVar(&j.html, "html", "", "write an HTML report to this file: accuracy, weakest classes, mistakes and all other results")
	f.StringArrayVar(&j.train, "train", nil, "labelled images to fit the classifiers on (repeatable)")
	f.StringArrayVar(&j.test, "test", nil, "labelled images to evaluate on (repeatable)")
	f.StringVar(&j.jobFile, "job", "", "job file with the current location of the RUN's images and teacher, if they have moved")
	f.StringVar(&j.teacher, "teacher", "", "folder or URL of a teacher to compare with (default: the run's)")
	config.BestFlag(f, &j.best.Best, "as --write, and replace RUN/best by the most accurate model within --max-ms and --max-mb, or else the cheapest\n"+
		"within a point of the most accurate")
	f.Float64Var(&j.best.MaxMS, "max-ms", 0, "with --best, the mean milliseconds that the model may take per image, on one core of this machine")
	f.Float64Var(&j.best.MaxMB, "max-mb", 0, "with --best, the megabytes that its weights may take")
	teacherShareFlag(f)
	return cmd
}

func (j *evalRequest) run(cmd *cobra.Command, from string) error {
	runner, err := j.start(cmd)
	if err != nil {
		return err
	}
	comparer := evaluation.Comparer{Runner: runner, Teacher: j.teacher, HTML: j.html, JSON: j.json, Corruptions: given(cmd, "corruptions", cmd.Flags().GetBool)}
	comparer.TeacherShare = given(cmd, "teacher-share", cmd.Flags().GetFloat64)
	if j.html != "" && !inference.IsFolder(filepath.Dir(j.html)) {
		return config.Usagef("--html is %q, but the folder %s does not exist; create it, or choose another", j.html, filepath.Dir(j.html))
	}
	if err := cmp.Or(j.checkBest(), inference.CheckRewritable("--html", j.html, inference.IsReport)); err != nil {
		return err
	}
	cmd.SetContext(j.life(cmd.Context(), cmd))
	folder, err := console(cmd).OpenFolder(cmd.Context(), from)
	if err != nil {
		return err
	}
	switch isRun, err := evaluate.IsRun(cmd.Context(), folder); {
	case len(j.train)+len(j.test) > 0:
		if len(j.train) == 0 || len(j.test) == 0 || slices.Contains(j.test, "-") {
			return config.Usagef("--train and --test are both required, and neither can be standard input")
		}
		m, err := openLikeHead(cmd, from)
		if err != nil {
			return err
		}
		return comparer.Model(cmd.Context(), m, from, j.train, j.test)
	case !isRun:
		return config.Usagef("%s is not a run: %w; to evaluate a model, give images with --train and --test", from, err)
	case err != nil:
		return err
	case cmd.Flags().Changed("size"):
		return config.Usagef("%s is a run, whose job sets the images and their size; remove --size, or give other images with --train and --test", from)
	case comparer.TeacherShare != nil:
		return config.Usagef("--teacher-share is for a cascade, but %s is a run; give the folder %[1]s/best, with --train and --test", from)
	case runner.Faces.Wanted != nil:
		runner.Note("--faces is ignored: a run is measured on its images as they were packed")
	}
	run, err := evaluate.Open(cmd.Context(), folder, from, j.jobFile)
	if err != nil {
		return err
	}
	if v := &run.Job.Spec.Evaluate; j.best.Best != "" {
		v.Best, v.MaxMS, v.MaxMB, j.write, j.brief = j.best.Best, j.best.MaxMS, j.best.MaxMB, true, j.brief || v.Brief
	}
	switch t := run.Job.Task; {
	case t.Traits().ByClass && (j.full || j.html != ""):
		return comparer.Run(cmd.Context(), run)
	case j.full:
		return config.Usagef("--full compares classes, and the task of %s is %s; leave it out", from, t.Name())
	}
	return j.evaluate(cmd, run, from)
}

func (j *evalRequest) checkBest() error {
	switch v := j.best; {
	case !(v.MaxMS >= 0 && v.MaxMB >= 0 && v.MaxMS+v.MaxMB < math.MaxFloat32):
		return config.Usagef("--max-ms is %g and --max-mb is %g; each must be above 0, or 0 for no limit", v.MaxMS, v.MaxMB)
	case v.Best == "" && v.MaxMS+v.MaxMB > 0:
		return config.Usagef("--max-ms and --max-mb bound the model of --best; add that, or leave them out")
	case v.Best != "" && (j.full || j.html != "" || len(j.train)+len(j.test) > 0):
		return config.Usagef("--best chooses by a run's own held-out images; leave out --full, --html, --train and --test")
	}
	return nil
}

func (j *evalRequest) evaluate(cmd *cobra.Command, run *evaluate.Run, from string) error {
	o, stop := evaluation.Options{Threads: j.runner.Threads, Cache: j.runner.Cache, Brief: j.brief, Write: j.write, HTML: j.html}, func() {}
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
		return json.NewEncoder(cmd.OutOrStdout()).Encode(report)
	}
	evaluation.Print(cmd.OutOrStdout(), report)
	fmt.Fprint(cmd.OutOrStdout(), report.Choice.Text(system.Quote(from)))
	if j.html != "" {
		fmt.Fprintf(cmd.OutOrStdout(), "\nwrote the report to %s\n", j.html)
	}
	return nil
}
