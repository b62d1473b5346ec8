package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/audit"
	"pupil/coordinator/run/ledger"
	"pupil/internal/cli/config"
	"pupil/internal/job"
	"pupil/storage"
)

func auditCommand() *cobra.Command {
	var f clientFlags
	var folder, record, jobFile string
	cmd := &cobra.Command{
		Use:   "audit [RUN]",
		Short: "Verify that a run used each sample exactly once per epoch",
		Long: "Audit verifies that a run used each sample exactly once in every complete epoch, and that no step is missing. It\n" +
			"recomputes the samples of each step from the job, the data and the run's ledger of committed steps, and lists\n" +
			"the samples that were dropped with an incomplete last batch. With --record it also checks the samples that the\n" +
			"workers actually loaded (see worker join --record).\n\n" +
			"RUN names a run on a cluster. For a local run, use --folder. The job's data must be readable from this machine.\n\n" +
			"Exit codes: 0 the audit passed, 1 it failed, 2 usage error.",
		Example: "  coordinator audit faces-1\n" +
			"  coordinator audit faces-1 --record /shared/fed --json\n" +
			"  coordinator audit --folder runs/fashion-20261124-204634",
		Args: atMostOne("the name of a run"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if (len(args) == 0) == (folder == "") {
				return config.Usagef("give either the name of a run on the cluster, or a local run with --folder")
			}
			var spec *job.Spec
			var steps audit.Ledger
			var err error
			if folder != "" {
				spec, steps, err = ledger.OfFolder(cmd.Context(), folder)
			} else {
				err = f.use(func(c *api.Client) (err error) {
					spec, steps, err = ledger.OfRun(cmd.Context(), c, args[0])
					return err
				})
			}
			if err != nil {
				return err
			}
			if jobFile != "" {
				now, err := job.Load(jobFile, nil)
				if err != nil {
					return config.Usagef("--job: %w", err)
				}
				spec.Dataset.Train, spec.Dataset.Test = now.Dataset.Train, cmp.Or(now.Dataset.Test, spec.Dataset.Test)
			}
			err = auditRun(cmd, spec, steps, record, f.json)
			if errors.Is(err, storage.ErrNotFound) && jobFile == "" {
				err = fmt.Errorf("%w; if it has moved, pass --job JOB.yaml with its new location", err)
			}
			return err
		},
	}
	cmd.Flags().StringVar(&folder, "folder", "", "folder or URL of a local run, written by pupil run")
	cmd.Flags().StringVar(&record, "record", "", "folder written by worker join --record")
	cmd.Flags().StringVar(&jobFile, "job", "", "job file with the current location of the images, if they have moved")
	f.add(cmd)
	return cmd
}

func auditRun(cmd *cobra.Command, spec *job.Spec, l audit.Ledger, record string, asJSON bool) error {
	r, err := audit.Run(cmd.Context(), spec, l)
	if err != nil {
		return err
	}
	if record != "" {
		if err := r.Compare(cmd.Context(), spec, record); err != nil {
			return err
		}
	}
	if asJSON {
		err = printJSON(cmd.OutOrStdout(), r)
	} else {
		printAudit(cmd.OutOrStdout(), r)
	}
	if err == nil && !r.ExactlyOnce {
		return errors.New("the audit failed: not every sample was used exactly once")
	}
	return err
}

func printAudit(w io.Writer, r *audit.Report) {
	t := newTable(w)
	row := func(name string, value any) { t.row(name, value) }
	yes := map[bool]string{true: "yes", false: "NO"}
	row("run", r.Run)
	row("samples", fmt.Sprintf("%d in %s", r.Samples, r.Dataset))
	row("committed steps", fmt.Sprintf("%d of %d, %d an epoch", r.Committed, r.Total, r.StepsPerEpoch))
	row("without a gap", yes[r.Gapless])
	row("whole epochs", r.Epochs)
	if r.HeldOut > 0 {
		row("short epochs of the refit", fmt.Sprintf("%d, each with all %s", r.RefitEpochs, count(r.HeldOut, "held-out sample")))
	}
	row("uses of samples", r.Uses)
	row("each exactly once an epoch", yes[r.ExactlyOnce])
	row("missing", len(r.Missing))
	row("repeated", len(r.Repeated))
	left := 0
	for _, l := range r.LeftOut {
		left += len(l.Samples)
	}
	row("left out by short last batches", left)
	if r.Fed != nil {
		row("fed as recorded", fmt.Sprintf("%s: %s, %d of steps begun again, %d without a commit, %s replaced", yes[r.Fed.Agrees],
			count(r.Fed.Records, "record"), r.Fed.Again, r.Fed.Beyond, count(r.Fed.Replaced, "image")))
	}
	t.Flush()
	for _, g := range r.Gaps {
		fmt.Fprintln(w, "gap: "+g)
	}
	for _, l := range r.LeftOut {
		fmt.Fprintf(w, "left out of epoch %d: %s\n", l.Epoch, ranges(l.Samples))
	}
	for _, u := range r.Missing {
		fmt.Fprintf(w, "missing from epoch %d: %d\n", u.Epoch, u.Sample)
	}
	for _, u := range r.Repeated {
		fmt.Fprintf(w, "repeated in epoch %d: %d\n", u.Epoch, u.Sample)
	}
	if r.Fed == nil {
		return
	}
	if r.Fed.Missing > 0 {
		fmt.Fprintf(w, "not recorded: %s a step's lane\n", count(r.Fed.Missing, "time"))
	}
	for _, d := range r.Fed.Differ {
		fmt.Fprintln(w, "fed otherwise: "+d)
	}
}
