package check_test

import (
	"slices"
	"strings"
	"testing"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	batchv1 "k8s.io/api/batch/v1"
)

const trainToBucket = `{workers: {autoscaling: {enabled: true}}, train: {images: "s3://pupil/photos", run: cats, minutes: 2.5, output: "s3://pupil/cats",
  existingSecret: submitter, hub: {existingSecret: hub, endpoint: "https://mirror.example:8443", ports: [8443]}, nodeSelector: {a: b},
  tolerations: [{operator: Exists}], extraArgs: ["--classes=cat,dog"], extraEnv: [{name: X, value: y}]}}`

// TestTrain expects a Job only on request, with the store's keys only if it writes there, and under a new name whenever its pod changes.
func TestTrain(t *testing.T) {
	for _, values := range []string{"", "train: null"} { // the second as after an upgrade with --reuse-values
		if jobs := find[*batchv1.Job](render(t, values)); len(jobs) > 0 {
			t.Errorf("%q makes the Job %s", values, jobs[0].Name)
		}
	}
	const plain = `train: {images: "s3://pupil/photos", run: cats}`
	names := map[string]bool{}
	for _, c := range []struct {
		values, args string
		keys         bool
	}{
		{plain, "/tmp/results/cats --for-cluster --run=cats --minutes=30 --workers=2 ", false},
		{plain, "", false},
		{"{image: {tag: v9}, " + plain + "}", "", false},
		{trainToBucket, "s3://pupil/cats --for-cluster --run=cats --minutes=2.5 --workers=8 ", true},
	} {
		r := render(t, c.values)
		job := find[*batchv1.Job](r)[0]
		names[job.Name] = true
		if args := strings.Join(job.Spec.Template.Spec.Containers[0].Args, " "); !strings.HasPrefix(args, "train s3://pupil/photos "+c.args) {
			t.Errorf("with %s, the Job runs %s", c.values, args)
		}
		for _, o := range r.objects {
			if o.kind == "Job" && strings.Contains(o.text, "PUPIL_S3_SECRET_KEY") != c.keys ||
				o.kind == "NetworkPolicy" && o.name == "try-pupil-store" && strings.Contains(o.text, "component: train") != c.keys {
				t.Errorf("with %s, the Job's access to the store is not %v:\n%s", c.values, c.keys, o.text)
			}
		}
	}
	if len(names) != 3 {
		t.Errorf("three different pods have the Jobs %v", names)
	}
}

func TestAutoscalerFollowsShards(t *testing.T) {
	for values, want := range map[string][]string{
		`workers: {autoscaling: {enabled: true}}`:                  {"pupil_run_lanes", "pupil_run_shards"},
		`workers: {autoscaling: {enabled: true, shardMetric: ""}}`: {"pupil_run_lanes"},
	} {
		var got []string
		for _, m := range find[*autoscalingv2.HorizontalPodAutoscaler](render(t, values))[0].Spec.Metrics {
			got = append(got, m.External.Metric.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with %s, the autoscaler follows %v", values, got)
		}
	}
}
