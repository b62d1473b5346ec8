package testcluster_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// generated checks a generated part of a page in docs/, or rewrites it with -update.
func generated(t *testing.T, page, name, text string) {
	t.Helper()
	const command = "go test ./internal/tools/testcluster -run 'CommandsPage|MetricsList' -update"
	testfile.Generated(t, filepath.Join(testcluster.Root(), "docs", page), name, text, *update, command)
}

// TestCommandsPage generates the tables of docs/commands.md from the programs' own summaries.
func TestCommandsPage(t *testing.T) {
	b := testcluster.Build(t)
	for program, binary := range map[string]string{"coordinator": b.Coordinator, "worker": b.Worker} {
		var table strings.Builder
		table.WriteString("| command | purpose |\n| --- | --- |\n")
		for _, c := range subcommands(t, binary) {
			var below []string
			for _, sub := range subcommands(t, binary, c.name) {
				below = append(below, sub.name)
			}
			fmt.Fprintf(&table, "| `%s` | %s |\n", strings.TrimSpace(c.name+" "+strings.Join(below, "/")), c.summary)
		}
		generated(t, "commands.md", program, table.String())
	}
}

type subcommand struct{ name, summary string }

// subcommands asks a program's shell completion for the commands below the given words.
func subcommands(t *testing.T, binary string, words ...string) (all []subcommand) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), binary, slices.Concat([]string{"__complete"}, words, []string{""})...).Output()
	if err != nil {
		t.Fatalf("completion of %s %q: %v", binary, words, err)
	}
	for line := range strings.Lines(string(out)) {
		name, summary, ok := strings.Cut(strings.TrimSpace(line), "\t")
		if ok && name != "help" && name != "completion" && !strings.HasPrefix(name, "-") {
			all = append(all, subcommand{name, summary})
		}
	}
	slices.SortFunc(all, func(a, b subcommand) int { return strings.Compare(a.name, b.name) })
	return all
}

// TestMetricsList generates the list of metrics in docs/monitoring.md from the programs' registries.
func TestMetricsList(t *testing.T) {
	groups := []struct{ prefix, title string }{
		{"pupil_worker_", "Each worker"},
		{"pupil_train_", "A worker's latest step"},
		{"pupil_coordinator_", "Each coordinator"},
		{"pupil_cluster_", "The cluster, from the leader"},
		{"pupil_run_", "Active runs and the last 20 that ended, from the leader"},
		{"", "Both programs"},
	}
	names := slices.Compact(slices.Sorted(slices.Values(metricNames())))
	var list strings.Builder
	for _, g := range groups {
		var members []string
		names = slices.DeleteFunc(names, func(name string) bool {
			name = strings.TrimSuffix(strings.TrimPrefix(name, "metric "), "{}")
			if strings.HasPrefix(name, g.prefix) {
				members = append(members, name)
			}
			return strings.HasPrefix(name, g.prefix)
		})
		fmt.Fprintf(&list, "- **%s:** `%s`\n", g.title, strings.Join(members, "`, `"))
	}
	generated(t, "monitoring.md", "metrics", list.String())
}
