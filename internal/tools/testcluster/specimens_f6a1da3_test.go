//go:build integration

package testcluster_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/internal/ops/freeport"
	"pupil/internal/tools/testfile"
)

// TestSpecimensOfRecalls: runs with a wanted recall, an origin, a teacher's own head, clusters at a site and assisted labels get the release's weights.
func TestSpecimensOfRecalls(t *testing.T) {
	t.Parallel()
	b, more := moreOf(t, "f6a1da3")
	gives(t, b, more, "parts/job/job.yaml", "parts", "4762fa49b4747ba64edc711f6af51ff12af87016e574f02e98d575696034152d")
	gives(t, b, more, "parts-2/job/job.yaml", "parts-2", "f4f52ea4fe814dbb6a2fc6bef19e50ce0ef4927a57547a2b19b0204aa0848b29")
	gives(t, b, more, "own/job/job.yaml", "first", "f3693b8ab03b828fcba23c33a65acac67a080602372a713a91e4cafff4d86f97")
	gives(t, b, more, "site/job/job.yaml", "second", "0b554464cc45d30eb9a10d28772fe4614463929d1ffa3705a2d4965b37eff65d")
	gives(t, b, more, "assisted/job.yaml", "third", "8bc906cfc851895bbce9170448f72fd0ccf8c031a1eb9e712fb67c450621c517")
}

// TestSpecimensOfOutputs: the release's tables, report and sheet are replaced without asking. Its student knows copies of its images, and takes another
// recall without them.
func TestSpecimensOfOutputs(t *testing.T) {
	t.Parallel()
	b, more := moreOf(t, "f6a1da3")
	archive(t, more, "-xzf", "outputs.tar.gz")
	testfile.Copy(t, filepath.Join(more, "alone"), filepath.Join(more, "parts", "student"))
	for _, command := range []string{
		"worker predict parts/student new --csv outputs/answers.csv",
		"worker extract parts/student new --out outputs/features.csv",
		"worker eval parts/student --test parts/job/test --html outputs/report.html",
		"coordinator views parts/job/job.yaml --out outputs/views.png",
		"worker calibrate alone --min-recall scratch=0.6",
	} {
		in(t, b, more, strings.Fields(command)...)
	}
	same(t, "the calibrated student", in(t, b, more, "worker", "predict", "parts/student", "new", "--min-recall", "scratch=0.6", "--json"),
		in(t, b, more, "worker", "predict", "alone", "new", "--json"))
	cmd := b.Command(t.Context(), b.Worker, "predict", filepath.Join(more, "parts", "student"), filepath.Join(more, "copies"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	expect(t, string(out), `has learned`)
}

// TestSpecimenOfDeadlines: a moved cluster ends a run at the length that only its state has. Another run finds its images in its plan's listing, since
// these buckets list nothing.
func TestSpecimenOfDeadlines(t *testing.T) {
	t.Parallel()
	for _, data := range []string{"s", "r"} { // These are a log and a snapshot.
		t.Run(data, func(t *testing.T) {
			b, more := moreOf(t, "f6a1da3")
			archive(t, more, "-xzf", "coordinator-state.tar.gz")
			archive(t, more, "-xzf", "store.tar.gz")
			store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if strings.HasSuffix(r.URL.Path, ".png") {
					http.FileServer(http.Dir(filepath.Join(more, "store"))).ServeHTTP(w, r)
				} else if strings.Contains(strings.Trim(r.URL.Path, "/"), "/") {
					http.NotFound(w, r)
				} else {
					_, _ = io.WriteString(w, "<ListBucketResult/>")
				}
			}))
			t.Cleanup(store.Close)
			address := freeport.Loopback(t)
			b = b.With("PUPIL_COORDINATOR=http://"+address, "PUPIL_TOKEN_FILE="+filepath.Join(more, "coordinator.token"), "XDG_CONFIG_HOME="+t.TempDir(),
				"PUPIL_S3_ENDPOINT="+store.URL, "PUPIL_S3_CREDENTIALS=env", "PUPIL_S3_ACCESS_KEY=specimen", "PUPIL_S3_SECRET_KEY=specimen")
			background(t, b, more, b.Coordinator, "serve", "--data", data, "--storage", filepath.Join(more, "s", "runs"),
				"--listen", address, "--raft", freeport.Loopback(t), "--nats-listen", freeport.Loopback(t))
			in(t, b, more, "coordinator", "list", "--patience", "50s")
			background(t, b, more, b.Worker, "join")
			if got, want := awaitRun(t, b, more, "late", "finished").Weights, "550a8e3934a00060d23496e79139758575758984e1dc26f34cd089eb16ed3ac5"; got != want {
				t.Errorf("late gives the weights %s, and gave %s", got, want)
			}
			var run api.Run
			testfile.JSON(t, in(t, b, more, "coordinator", "submit", "--run", "bucket", "--resume", "--wait", "--json"), &run)
			if want := "de392c13247a7d6d5c925cb9213176d0b818456d8f71ca9645ef47573698d72b"; run.Weights != want {
				t.Errorf("bucket gives the weights %s, and gave %s", run.Weights, want)
			}
		})
	}
}
