//go:build integration

package testcluster_test

import (
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// moreOf returns a copy of a release's folder "more", and programs that adopt its runs' kernels.
func moreOf(t *testing.T, release string) (testcluster.Binaries, string) {
	return testcluster.Build(t).With("PUPIL_KERNEL=auto"), testfile.Copy(t, filepath.Join(t.TempDir(), "more"), filepath.Join(specimens, release, "more"))
}

// gives runs a job to the weights that it had. If the storage has a run, it first takes that back to its checkpoint, and resumes it.
func gives(t *testing.T, b testcluster.Binaries, more, job, storage, weights string) {
	t.Helper()
	command := []string{"coordinator", "run", job, "--storage", storage, "--json"}
	if _, err := os.Stat(filepath.Join(more, storage)); err == nil {
		command = append(command, "--resume")
	}
	for _, name := range []string{"student", "best", "measured", "summary.json", "trained.json"} {
		if err := os.RemoveAll(filepath.Join(more, storage, name)); err != nil {
			t.Fatal(err)
		}
	}
	var s testcluster.Summary
	if testfile.JSON(t, in(t, b, more, command...), &s); s.WeightsSHA256 != weights {
		t.Errorf("%s gives the weights %s, and gave %s", job, s.WeightsSHA256, weights)
	}
}

// TestSpecimensOfSites: jobs with sites, rare classes and crowds get the release's weights, and an update takes the images that a student has kept.
func TestSpecimensOfSites(t *testing.T) {
	t.Parallel()
	b, more := moreOf(t, "9104786")
	archive(t, more, "-xzf", "kept.tar.gz")
	in(t, b, more, "coordinator", "update", "sites", "more", "updated", "--labels", "label-studio.json", "--site", "unsure/site", "--set", "steps=3")
	expect(t, string(testfile.Read(t, filepath.Join(more, "updated", "job", "job.yaml"))), `sites: .*north`, `label_prior: true`)
	gives(t, b, more, "sites/job/job.yaml", "sites", "8e5b8d255a52332705cb56edde50cea5abfb37a42618e5ae14f043fdea746d6e")
	gives(t, b, more, "rare/job/job.yaml", "rare", "0da6ba5850a0c531d3897a58191478b69b6375f787893840ee6bd9ff86722bd4")
	gives(t, b, more, "crowds/job.yaml", "first", "80d41073ab1ffe65956bbc6f6bf230d12208230ccfe5a431dc574abbcd47a0cc")
}
