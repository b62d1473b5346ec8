package command

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/run/remote"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
)

func listCommand() *cobra.Command {
	var f clientFlags
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List a cluster's jobs",
		Long: "List shows a cluster's runs and what they occupy. SIZE counts a run's own files. UPLOADS counts its datasets and\n" +
			"models, which other runs may share; `coordinator delete RUN --dry-run` says how much deleting the run would free.",
		Example: "  coordinator list\n  coordinator list --json",
		Args:    config.Args(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.use(func(c *api.Client) error {
				s, err := c.StatusWithSizes(cmd.Context())
				switch {
				case err != nil:
					return err
				case f.json:
					return printJSON(cmd.OutOrStdout(), slices.DeleteFunc(s.Runs, api.Run.Short))
				case len(s.Runs) == 0:
					_, err = fmt.Fprintln(cmd.OutOrStdout(), "no job has been submitted yet")
					return err
				}
				return printRuns(cmd.OutOrStdout(), s.Runs)
			})
		},
	}
	f.add(cmd)
	return cmd
}

func statusCommand() *cobra.Command {
	var f clientFlags
	cmd := &cobra.Command{
		Use:   "status [RUN]",
		Short: "Show the status of a cluster or of one run",
		Long: "Status shows a cluster's jobs and workers. Given a RUN, it shows the run's phase, step, speed and estimated time\n" +
			"left, and each worker's lanes and the timing of its last step. If one worker is slowing down the others, status\n" +
			"names it and gives the cause. If the network is the limit, status says what to do. For a run without workers, it says\n" +
			"whose run has them, and for about how long. A last table says where the run's time went.",
		Example: "  coordinator status\n  coordinator status faces-1 --json",
		Args:    atMostOne("the name of a run"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.use(func(c *api.Client) error {
				if len(args) == 1 {
					d, err := c.Run(cmd.Context(), args[0])
					switch {
					case err != nil:
						return err
					case f.json:
						return printJSON(cmd.OutOrStdout(), d)
					}
					defer printTimeline(cmd.OutOrStdout(), d.Timeline)
					return printRun(cmd.OutOrStdout(), &d.Run)
				}
				s, err := c.Status(cmd.Context())
				switch {
				case err != nil:
					return err
				case f.json:
					return printJSON(cmd.OutOrStdout(), s)
				}
				return printStatus(cmd.OutOrStdout(), s)
			})
		},
	}
	f.add(cmd)
	return cmd
}

// atMostOne demands no argument or one, which what describes.
func atMostOne(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) > 1 {
			return config.Usagef("%s takes %s at most; see %s --help", cmd.CommandPath(), what, cmd.CommandPath())
		}
		return nil
	}
}

// printRuns lists the users' runs. While a client plans a job, its short runs follow in a table of their own, since they occupy workers.
func printRuns(w io.Writer, runs []api.Run) error {
	err := printRunTable(w, slices.DeleteFunc(slices.Clone(runs), api.Run.Short))
	short := slices.DeleteFunc(slices.Clone(runs), func(r api.Run) bool { return !r.Short() })
	if err != nil || len(short) == 0 {
		return err
	}
	fmt.Fprintln(w, "\nshort runs of jobs that are being planned:")
	return printRunTable(w, short)
}

func printRunTable(w io.Writer, runs []api.Run) error {
	ranked := slices.ContainsFunc(runs, func(r api.Run) bool { return r.Priority != 0 })
	measured := slices.ContainsFunc(runs, func(r api.Run) bool { return r.Bytes > 0 })
	when := func(shown bool, cell any) any {
		if shown {
			return cell
		}
		return ""
	}
	t := newTable(w, "run", "phase", "step", "workers", "images/s", "ETA", "submitter",
		when(ranked, "priority"), when(measured, "size"), when(measured, "uploads"), "reason")
	for _, r := range runs {
		own, uploads := "unknown", ""
		if r.Bytes > 0 {
			own = plural.Bytes(r.Bytes)
		}
		if r.UploadBytes > 0 {
			uploads = plural.Bytes(r.UploadBytes)
		}
		t.row(
			r.Run, r.Phase, remote.Position(&r), activeWorkers(&r), rate(&r), eta(&r), plain.Line(r.Submitter),
			when(ranked, r.Priority), when(measured, own), when(measured, uploads), plain.Line(cmp.Or(r.Reason, r.Unsaved)),
		)
	}
	t.Flush()
	return nil
}

func printStatus(w io.Writer, s *api.Status) error {
	fmt.Fprintf(w, "leader %s\n", s.Leader)
	for _, id := range s.Silent {
		fmt.Fprintf(w, "coordinator %s does not answer\n", id)
	}
	fmt.Fprintln(w)
	if len(s.Runs) > 0 {
		if err := printRuns(w, s.Runs); err != nil {
			return err
		}
		for _, r := range s.Runs {
			if r.SlowNetwork != nil {
				fmt.Fprintf(w, "%s: the network is %s\n", r.Run, networkLimit(r.SlowNetwork))
			}
		}
		fmt.Fprintln(w)
	}
	if len(s.Workers) == 0 {
		_, err := fmt.Fprintln(w, "no worker has joined; start some with worker join")
		return err
	}
	printWorkers(w, s.Workers, s.Time)
	for _, line := range idle(s.Workers) {
		fmt.Fprintln(w, line)
	}
	return nil
}

// idle says which workers are idle, a line for each reason.
func idle(workers []api.Worker) (lines []string) {
	ids := map[string][]string{}
	for _, x := range workers {
		if x.Idle != "" {
			ids[x.Idle] = append(ids[x.Idle], x.ID)
		}
	}
	for _, why := range slices.Sorted(maps.Keys(ids)) {
		lines = append(lines, plain.Line("without lanes: "+strings.Join(ids[why], ", ")+": "+why))
	}
	return lines
}

func printRun(w io.Writer, r *api.Run) error {
	t := newTable(w)
	row := func(name string, value any) { t.row(name, value) }
	row("run", r.Run)
	if r.Submitter != "" {
		row("submitter", plain.Line(r.Submitter))
	}
	if r.Priority != 0 {
		row("priority", r.Priority)
	}
	row("phase", r.Phase)
	if r.Reason != "" {
		row("reason", plain.Line(r.Reason))
	}
	if r.Unsaved != "" {
		row("unsaved", plain.Line(r.Unsaved))
	}
	if r.Look != nil {
		row("look", r.Look)
	}
	if !remote.Extracting(r) {
		row("step", remote.Position(r))
	}
	if r.ImagesPerSecond > 0 {
		row("images/s", rate(r))
		row("ETA", eta(r))
	}
	if r.StepSeconds > 0 {
		row("loss", fmt.Sprintf("%.4f", r.Loss))
		if r.MutualInformation >= 0.0005 { // else it would be 0.000
			row("mutual information", fmt.Sprintf("%.3f nat", r.MutualInformation))
		}
	}
	if r.LaneMemory > 0 {
		row("memory", "at least "+wire.Need{Shared: r.SharedMemory, Lane: r.LaneMemory}.String())
	}
	row("generation", r.Generation)
	if n := len(r.Checkpoints); n > 0 {
		row("newest checkpoint", fmt.Sprintf("step %d", r.Checkpoints[n-1]))
	}
	if r.Slow != nil {
		row("slow", fmt.Sprintf("worker %s (rank %d): %s", r.Slow.Worker, r.Slow.Rank, r.Slow.Cause))
	}
	if r.SlowNetwork != nil {
		row("network", networkLimit(r.SlowNetwork))
	}
	if r.Weights != "" {
		row("SHA-256 of the weights", r.Weights)
	}
	row("storage", r.Storage)
	t.Flush()
	if len(r.Workers) > 0 {
		fmt.Fprintln(w)
		printWorkers(w, r.Workers, time.Time{})
	}
	return nil
}

// printTimeline lists how long each of a run's phases took, and how busy the workers were in it.
func printTimeline(w io.Writer, timeline *phases.Timeline) {
	all := timeline.Total()
	if all.Seconds == 0 {
		return
	}
	fmt.Fprintln(w)
	t := newTable(w, "time spent", "seconds", "share", "workers busy")
	for _, p := range append(timeline.Totals(), all) {
		busy := ""
		if p.Threads > 0 {
			busy = fmt.Sprintf("%.0f%%", 100*p.Busy())
		}
		t.row(plain.Line(p.Name), fmt.Sprintf("%.1f", p.Seconds), fmt.Sprintf("%.0f%%", 100*p.Seconds/all.Seconds), busy)
	}
	t.Flush()
}

func networkLimit(n *api.SlowNetwork) string {
	return plain.Line(fmt.Sprintf("the limit, with %.0f%% of each step; %s", 100*n.Share, n.Advice))
}

// printWorkers lists workers; with the time, also how long ago each was heard.
func printWorkers(w io.Writer, workers []api.Worker, now time.Time) {
	header := []any{"worker", "host", "rank", "lanes", "activity", "step", "compute", "wait", "send", "left", "add", "hidden"}
	if !now.IsZero() {
		header = append(header, "run", "heard", "memory")
	}
	t := newTable(w, header...)
	for _, x := range workers {
		rank := ""
		if x.Rank >= 0 {
			rank = fmt.Sprint(x.Rank)
		}
		row := []any{x.ID, x.Host, rank, ranges(x.Lanes), x.Activity, x.Step, seconds(x.Compute), seconds(x.Wait), seconds(x.Send), seconds(x.Left), seconds(x.Add), ""}
		if x.Under > 0 {
			row[len(row)-1] = fmt.Sprintf("%.0f%%", 100*x.Hidden)
		}
		if !now.IsZero() {
			row = append(row, x.Run, now.Sub(x.Heard).Round(time.Second/10).String()+" ago", "")
			if x.Memory > 0 {
				row[len(row)-1] = plural.Bytes(x.Memory)
			}
		}
		t.row(row...)
	}
	t.Flush()
	for _, x := range workers {
		if x.Relayed != "" {
			fmt.Fprintln(w, plain.Line("through the broker: "+x.ID+": "+x.Relayed))
		}
	}
}

func seconds(v float64) string {
	if v == 0 {
		return ""
	}
	return fmt.Sprintf("%.0f ms", v*1000)
}

func activeWorkers(r *api.Run) int {
	if remote.Extracting(r) {
		return len(r.Look.Workers)
	}
	return len(r.Workers)
}

func rate(r *api.Run) string {
	if remote.Extracting(r) && r.Look.ImagesPerSecond > 0 {
		return fmt.Sprintf("%.1f", r.Look.ImagesPerSecond)
	}
	if r.ImagesPerSecond == 0 {
		return ""
	}
	return fmt.Sprintf("%.0f", r.ImagesPerSecond)
}

func eta(r *api.Run) string {
	left := r.ETASeconds
	switch {
	case remote.Extracting(r) && r.Look.ImagesPerSecond > 0:
		left = r.Look.ETASeconds
	case r.ImagesPerSecond == 0:
		return ""
	case r.Step >= r.Total:
		return "saving"
	}
	return time.Duration(left * float64(time.Second)).Round(time.Second).String()
}

// ranges writes lanes as 0-3,7.
func ranges(lanes []int) string {
	var parts []string
	for i := 0; i < len(lanes); {
		j := i
		for j+1 < len(lanes) && lanes[j+1] == lanes[j]+1 {
			j++
		}
		if j == i {
			parts = append(parts, fmt.Sprint(lanes[i]))
		} else {
			parts = append(parts, fmt.Sprintf("%d-%d", lanes[i], lanes[j]))
		}
		i = j + 1
	}
	return strings.Join(parts, ",")
}
