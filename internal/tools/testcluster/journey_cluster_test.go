//go:build journeys

package testcluster_test

import (
	"bytes"
	"strings"
	"testing"

	"pupil/internal/ops/freeport"
	"pupil/internal/tools/testfile"
)

// TestJourneyOnACluster trains on an invited worker, which has neither the images nor the networks. One machine makes the same student of that job.
func TestJourneyOnACluster(t *testing.T) {
	j := newJourney(t)
	j.sort("photos", articles(t, "train", 20, wardrobe...))
	j.sort("new", articles(t, "test", 80, wardrobe...))
	a, b := account{t, j.folder}, account{t, t.TempDir()}
	j.environment = append(j.environment, "XDG_CONFIG_HOME="+a.home)
	a.start("coordinator started", "coordinator", "serve", "--data", "cluster", "--public-host", "localhost",
		"--listen", freeport.Loopback(t), "--raft", freeport.Loopback(t), "--nats-listen", freeport.Loopback(t))
	b.start("msg=joined", strings.Fields(j.run(0, "coordinator invite"))...)

	there := j.train("coordinator train photos breeds --for-cluster" + unhurried + " --set epochs=8")
	expect(t, j.run(0, "coordinator list"), `breeds-\S+ +finished`)
	j.reaches("the accuracy", j.accuracy("breeds", "new"), 0.75)

	here := j.train("pupil run breeds/job/job.yaml --storage alone")
	const weights = "/student/model.safetensors"
	if here.WeightsSHA256 != there.WeightsSHA256 || !bytes.Equal(testfile.Read(t, j.path("alone"+weights)), testfile.Read(t, j.path("breeds"+weights))) {
		t.Errorf("the cluster gives the weights %s, and one machine %s", there.WeightsSHA256, here.WeightsSHA256)
	}
}
