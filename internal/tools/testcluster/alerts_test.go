//go:build metrics

package testcluster_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	dto "github.com/prometheus/client_model/go"
	"go.yaml.in/yaml/v3"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// conditional are metrics that a quiet cluster on loopback has no reason to report, and one of worker serve.
var conditional = []string{"pupil_certificate_expiry_timestamp_seconds", "pupil_run_slow_worker", "pupil_serve_site_shift"}

var (
	metricName = regexp.MustCompile(`\b(pupil|process|go)_[a-z0-9_]+`)
	matcher    = regexp.MustCompile(`([a-z_]+)\s*(=~|!~|!=|=)\s*"([^"]*)"`)
)

// checkQuery wants each metric of a query to be among those that were scraped, and each value of a label that it names.
func checkQuery(t *testing.T, where, query string, all map[string]*dto.MetricFamily) {
	t.Helper()
	if query == "" {
		t.Errorf("%s: an empty query", where)
	}
	for _, name := range metricName.FindAllString(query, -1) {
		base := name
		for _, suffix := range []string{"_bucket", "_sum", "_count"} {
			if s, ok := strings.CutSuffix(name, suffix); ok && all[s].GetType() == dto.MetricType_HISTOGRAM {
				base = s
			}
		}
		if all[base] == nil && !slices.Contains(conditional, base) {
			t.Errorf("%s: no process tells %s", where, name)
			continue
		}
		after := query[strings.Index(query, name)+len(name):]
		if !strings.HasPrefix(after, "{") {
			continue
		}
		for _, m := range matcher.FindAllStringSubmatch(after[:strings.Index(after, "}")], -1) {
			label, values := m[1], strings.Split(m[3], "|")
			if label == "job" || label == "run" {
				continue
			}
			for _, v := range values {
				if value(all, base, label, v) == -1 && v != "failed" && v != "waiting" && v != "running" {
					t.Errorf("%s: %s has no %s %q", where, name, label, v)
				}
			}
		}
	}
}

// checkAlerts reads the alert rules. make test-metrics parses them with Prometheus' own parser, and evaluates the dashboard's queries.
func checkAlerts(t *testing.T, all map[string]*dto.MetricFamily) {
	root := testcluster.Root()
	data := testfile.Read(t, filepath.Join(root, "deploy/prometheus/pupil-alerts.yaml"))
	var d struct {
		Groups []struct {
			Name  string
			Rules []struct {
				Alert, Expr         string
				Labels, Annotations map[string]string
			}
		}
	}
	if err := yaml.Unmarshal(data, &d); err != nil {
		t.Fatal(err)
	}
	if len(d.Groups) != 1 || len(d.Groups[0].Rules) < 10 {
		t.Fatalf("%d groups", len(d.Groups))
	}
	help := testfile.Read(t, filepath.Join(root, "docs/troubleshooting.md"))
	seen := map[string]bool{}
	for _, r := range d.Groups[0].Rules {
		if seen[r.Alert] || r.Annotations["summary"] == "" || r.Annotations["description"] == "" ||
			!slices.Contains([]string{"critical", "warning", "info"}, r.Labels["severity"]) {
			t.Errorf("alert %q: %+v", r.Alert, r)
		}
		seen[r.Alert] = true
		checkQuery(t, "alert "+r.Alert, r.Expr, all)
		if !strings.Contains(string(help), "`"+r.Alert+"`") {
			t.Errorf("docs/troubleshooting.md does not say what to do for %s", r.Alert)
		}
	}
}
