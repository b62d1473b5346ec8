//go:build emulated

package testcluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
)

// TestEmulated runs a worker for arm64 under QEMU, beside programs for this machine.
func TestEmulated(t *testing.T) {
	folder, arm := t.TempDir(), testcluster.Build(t)
	binary := filepath.Join(folder, "worker.arm64")
	runIn(t, testcluster.Root(), "env", "GOARCH=arm64 go build -o "+binary+" ./worker")
	arm.Worker = filepath.Join(folder, "worker")
	if err := os.WriteFile(arm.Worker, fmt.Appendf(nil, "#!/bin/sh\nexec qemu-aarch64 %s \"$@\"\n", binary), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("QEMU_CPU", "neoverse-n1")
	t.Run("nothing is fused", func(t *testing.T) { unfused(t, binary) })
	t.Run("bench", func(t *testing.T) {
		expect(t, string(runIn(t, folder, arm.Worker, "bench --bits")), "neon")
		runIn(t, folder, arm.Worker, "bench --bits --kernel generic")
		for _, cpu := range []string{"cortex-a72", "max"} { // without SDOT, and with I8MM
			t.Setenv("QEMU_CPU", cpu)
			runIn(t, folder, arm.Worker, "bench --bits")
		}
	})
	t.Run("specimens", func(t *testing.T) {
		t.Setenv("PUPIL_WORKER_BINARY", arm.Worker)
		for release := range releases {
			resumes(t, arm, copyOf(t, release))
		}
		resumes(t, arm, runOfARM(t))
	})
	t.Run("tasks", func(t *testing.T) { sameInAllTasks(t, arm.Worker) })
	t.Run("one run", func(t *testing.T) {
		c, flags := testcluster.StartCluster(t, 1), []string{"--set", "batch=16", "--set", "lanes=2", "--set", "steps=6", "--set", "dataset.test="}
		c.StartWorker("amd64")
		c.Use(arm)
		c.StartWorker("arm64")
		want := testcluster.Run(t, demo, append(flags, "--storage", t.TempDir())...)
		expect(t, string(jsonOf(t, c, append([]string{"submit", demo, "--workers", "2", "--min-workers", "2", "--wait"}, flags...)...)), want.WeightsSHA256)
	})
}

// unfused holds that the compiler has joined no product with a sum, in the packages that training depends on.
func unfused(t *testing.T, binary string) {
	const packages = `^pupil/(augment|augment/jpeg|loss|allreduce.*|worker/(carry|feed|nn|optim|setup|train)|` +
		`internal/(base/random.*|kernel|kernel/transformer|learn/(fewshot|lowrank|margin)|net/(arch|graph|infer|train)|task/(boxes|masks|patches|scene)))\.`
	harmless := map[string]string{"vector.go": "its products are exact", "rank.go": "it is rounded to six digits", "matching.go": "it only scores"}
	listing := string(runIn(t, "", "go", "tool objdump -s "+packages+" "+binary))
	if !strings.Contains(listing, "FMULD") {
		t.Fatalf("no product in the listing: %.200s", listing)
	}
	for _, m := range regexp.MustCompile(`(\w+\.go):(\d+)\s.*\sFN?M(ADD|SUB)[SD] `).FindAllStringSubmatch(listing, -1) {
		if harmless[m[1]] == "" {
			t.Errorf("%s:%s is fused on arm64; convert the product to its type", m[1], m[2])
		}
	}
}

// sameInAllTasks trains init's job of each task for a few steps, with a teacher's head, here and with another worker.
func sameInAllTasks(t *testing.T, worker string) {
	teacher := filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher")
	for task, labels := range map[string]string{"classes": "folders", "tags": "few/tags.csv", "number": "few/height.csv", "masks": "", "boxes": ""} {
		u, flags := updater{t, clothes(t, 2)}, " --set steps=4 --set batch=4 --set lanes=2 --set student.width=0.25 --set evaluate.baselines=false"
		images := "few/train --unlabelled few/test/0 --teacher " + teacher + " --labels " + labels
		if labelClothes(t, u.path("few/train")); labels == "" {
			u.folder, images = t.TempDir(), "few --unlabelled many --teacher none"
			writeShapes(t, u.folder, task, 4, 4)
			flags += " --set student.size=64 --set student.resize=64 --set teacher.size=32 --set teacher.head.fit=true --set loss.1.trust=0.2 --set teacher.model=" + teacher
		}
		runIn(t, u.folder, testcluster.Build(t).Coordinator, "init "+images+" job --minutes 0.1 --start-from none --task "+task)
		here, there := u.do("run job/job.yaml --storage here"+flags), u.do("run job/job.yaml --storage there --worker-binary "+worker+flags)
		if here.WeightsSHA256 != there.WeightsSHA256 {
			t.Errorf("%s: the weights are %.16s here, and %.16s on arm64", task, here.WeightsSHA256, there.WeightsSHA256)
		}
	}
}
