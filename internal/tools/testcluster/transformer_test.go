//go:build training

package testcluster_test

import (
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testmodel"
)

// TestTransformerTeaches: a transformer's pooled features, patch map and logits each reach the loss, and give the same weights with one worker or
// three.
func TestTransformerTeaches(t *testing.T) {
	t.Parallel()
	teacher := testmodel.Folder(t, "dinov2-registers")
	run := func(loss string, more ...string) string {
		t.Helper()
		args := append([]string{"--set", "teacher.model=" + teacher, "--set", "teacher.size=40", "--set", "lanes=4", "--set", "loss=" + loss}, more...)
		return testcluster.Run(t, demo, short(t, 2, args...)...).WeightsSHA256
	}
	const pooled, patches = "[{features: pooled}, {name: kl, features: logits}]", "[{features: map}]"
	want := run(pooled, "--workers", "1")
	if got := run(pooled, "--workers", "3"); got != want {
		t.Errorf("three workers: weights %.16s, one: %.16s", got, want)
	}
	if got := run(patches, "--workers", "2", "--set", "teacher.quantized=true"); got == want {
		t.Error("the map taught what the pooled features did")
	}
}
