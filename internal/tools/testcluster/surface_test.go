package testcluster_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"pupil/internal/job"
	"pupil/internal/ops/metrics"
	"pupil/internal/tools/lint"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// surface has what users of the releases rely on. With the next release -update adds what has come since; it takes nothing away.
const surface = "testdata/surface.txt"

// TestSurface: nothing has gone that people's commands, programs and dashboards use.
func TestSurface(t *testing.T) {
	tree, err := lint.Load(os.DirFS(testcluster.Root()))
	if err != nil {
		t.Fatal(err)
	}
	lines := slices.Concat(tree.Surface(), commandLines(t), metricNames())
	for _, f := range job.Fields() {
		lines = append(lines, "job "+f.Path+": "+string(f.Type))
		for _, value := range f.Values {
			lines = append(lines, "job "+f.Path+"="+value)
		}
	}
	testfile.Promised(t, surface, lines, *update)
}

// commandLines are all commands with their flags, as --help shows them.
func commandLines(t *testing.T) (lines []string) {
	t.Helper()
	b := testcluster.Build(t)
	flags := regexp.MustCompile(`(?m)^  (?:-\w, |    )--([a-z0-9-]+)`) // a flag's help may begin a later line with another flag
	commands := regexp.MustCompile(`(?m)^  ([a-z0-9-]+) `)
	var mu sync.Mutex
	var all sync.WaitGroup
	var walk func(words []string)
	walk = func(words []string) {
		binary := b.Worker
		if words[0] == "coordinator" {
			binary = b.Coordinator
		}
		out, err := exec.CommandContext(t.Context(), binary, append(slices.Clone(words[1:]), "--help")...).Output()
		name := strings.Join(words, " ")
		if err != nil {
			t.Errorf("%s --help: %v", name, err)
			return
		}
		_, help, _ := strings.Cut(string(out), "\nUsage:")
		mu.Lock()
		lines = append(lines, "command "+name)
		if _, text, ok := strings.Cut(help, "\nFlags:"); ok {
			for _, m := range flags.FindAllStringSubmatch(text, -1) {
				lines = append(lines, "flag "+name+" --"+m[1])
			}
		}
		mu.Unlock()
		_, below, _ := strings.Cut(help, "\nAvailable Commands:")
		below, _, _ = strings.Cut(below, "\n\n")
		for _, m := range commands.FindAllStringSubmatch(below, -1) {
			if m[1] != "help" && m[1] != "completion" {
				all.Go(func() { walk(append(slices.Clone(words), m[1])) })
			}
		}
	}
	for _, program := range []string{filepath.Base(b.Coordinator), filepath.Base(b.Worker)} {
		all.Go(func() { walk([]string{program}) })
	}
	all.Wait()
	return lines
}

// metricNames are the metrics of both programs with their labels.
func metricNames() (lines []string) {
	described := make(chan *prometheus.Desc)
	go func() {
		metrics.NewWorker("").Registry.Describe(described)
		metrics.NewCoordinator(metrics.Vocabulary{}, func() metrics.Cluster { return metrics.Cluster{} }).Registry.Describe(described)
		metrics.Certificates(nil).Describe(described)
		close(described)
	}()
	parts := regexp.MustCompile(`fqName: "(pupil_\w+)".*variableLabels: (\{.*\})\}`)
	for d := range described {
		if m := parts.FindStringSubmatch(d.String()); m != nil {
			lines = append(lines, "metric "+m[1]+m[2])
		}
	}
	return lines
}
