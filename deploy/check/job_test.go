//go:build k8s

package check_test

import (
	"context"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
)

// TestTrainJob runs the Job's container against the chart's store, coordinator and worker. It trains from a bucket to a bucket. A cancelled run ends
// it with the exit code that ends the Job, and stays cancelled when a new pod starts. Package cluster tests what Kubernetes makes of that code.
func TestTrainJob(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	with := func(run string, steps int) release {
		return render(t, fmt.Sprintf(`{coordinators: {replicas: 1}, workers: {replicas: 1, resources: {limits: {cpu: "1"}, requests: {cpu: "1"}}},
  train: {images: "s3://pupil/photos", run: %s, minutes: 0.1, output: "s3://pupil/%[1]s", extraArgs: [--teacher=none, --start-from=none, --set=steps=%d]}}`, run, steps))
	}
	r := with("short", 4)
	n := newNode(t, r, "127.0.0.1")
	startStore(t, ctx, n, r)
	bucket := filepath.Join(n.folder, "try-pupil-store-0/data/buckets/pupil")
	writeStripes(t, filepath.Join(bucket, "photos"))
	const first, domain = "try-pupil-coordinator-0", "." + namespace + ".svc.cluster.local"
	start := func(r release, part, name, host string) *process {
		p := podOf(t, r, part)
		return n.run(p, p.spec.Containers[0], name, host)
	}
	api := start(r, "coordinator", first, first+".try-pupil-coordinator"+domain).listen[7070]
	n.ports["try-pupil"+domain+":7070"] = api
	start(r, "worker", "try-pupil-worker-0", "")
	ends := func(p *process, want int) {
		t.Helper()
		select {
		case <-p.ended:
		case <-ctx.Done():
		}
		if got := p.cmd.ProcessState.ExitCode(); got != want {
			t.Fatalf("%s ends with %d, want %d", p.pod, got, want)
		}
	}
	ends(start(r, "train", "short", ""), 0)
	if _, err := os.Stat(filepath.Join(bucket, "short/student/model.safetensors")); err != nil {
		t.Error(err)
	}

	r = with("long", 1_000_000)
	type run struct {
		Run, Phase string
		Step       int
	}
	long := func() (found run) {
		var runs []run
		if err := json.Unmarshal(command(t, ctx, n, api, "list", "--json"), &runs); err != nil {
			t.Fatal(err)
		}
		if i := slices.IndexFunc(runs, func(r run) bool { return r.Run == "long" }); i >= 0 {
			found = runs[i]
		}
		return found
	}
	job := start(r, "train", "long", "")
	for tick := time.Tick(time.Second / 2); long().Step == 0; <-tick {
	}
	command(t, ctx, n, api, "cancel", "long")
	code := int(find[*batchv1.Job](r)[0].Spec.PodFailurePolicy.Rules[0].OnExitCodes.Values[0])
	ends(job, code)
	again := start(r, "train", "long-again", "")
	if ends(again, code); long().Phase != "stopped" || !strings.Contains(again.output.String(), "run long was cancelled") {
		t.Errorf("after a new pod, the run is %+v\n%s", long(), again.output.String())
	}
}

// writeStripes draws two classes of images.
func writeStripes(t *testing.T, folder string) {
	const side = 32
	for i := range 80 {
		class, picture := []string{"rows", "columns"}[i%2], image.NewGray(image.Rect(0, 0, side, side))
		for k := range picture.Pix {
			picture.Pix[k] = uint8([]int{k / side, k % side}[i%2] * (7 + i))
		}
		var data strings.Builder
		err := png.Encode(&data, picture)
		if err == nil {
			err = os.MkdirAll(filepath.Join(folder, class), 0o700)
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(folder, class, fmt.Sprint(i, ".png")), []byte(data.String()), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
