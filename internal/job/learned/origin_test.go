package learned_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/job/wire"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/tools/teststudent"
	"pupil/internal/zoo/origin"
	"pupil/internal/zoo/stock"
	"pupil/storage/mem"
)

// saveNetwork writes a network without a record of its origin, and with a README.md unless that is "".
func saveNetwork(t *testing.T, folder string, p *nn.Provenance, readme string) string {
	m := teststudent.Small(t, "resnet10_cifar", 3)
	m.Config.Provenance = p
	check(t, nn.SaveFolder(t.Context(), testbucket.Folder(t, folder), m.Network, m.State, m.Config, nil))
	if readme != "" {
		testfile.Write(t, filepath.Join(folder, origin.CardFile), []byte(readme))
	}
	return system.FileURL(folder)
}

func TestOriginOfJob(t *testing.T) {
	hub, commit := testhub.Use(t), strings.Repeat("a", 40)
	taught := t.TempDir()
	saveNetwork(t, taught, &nn.Provenance{Weights: "e1"}, "")
	check(t, origin.Sources{{Role: origin.Weights, Name: "hf://acme/old", Licence: "mit"}}.Write(t.Context(), testbucket.Folder(t, taught), nn.WeightsFile))
	for address, want := range map[string]string{
		"hf://acme/net@" + commit:             "[teacher: hf://acme/net@" + commit + "; licence: unknown]",
		stock.DINOv2.Address() + "@" + commit: "[teacher: hf://facebook/dinov2-small@" + commit + "; licence: apache-2.0]",
		"torchvision://resnet18":              "[teacher: torchvision://resnet18@f37072fd; licence: unknown]",
		"yolox_nano":                          "[teacher: yolox_nano@0.1.1rc0; licence: apache-2.0]",
		"file:///anna/features.npy":           "[teacher: unknown (a file of a network's outputs); licence: unknown]",
		system.FileURL(t.TempDir()):           "[teacher: unknown (weights that are no longer there); licence: unknown]",
		system.FileURL(taught):                "[teacher: hf://acme/old; licence: mit teacher: unknown (a student of Pupil); licence: inherited]",

		saveNetwork(t, t.TempDir(), nil, "This is under the MIT licence.\n"): "[teacher: unknown (a file of weights); licence: unknown]",
		saveNetwork(t, t.TempDir(), nil, "---\nlicense: gpl-3.0\n---\n"):     "[teacher: unknown (a file of weights); licence: gpl-3.0]",
	} {
		if got := fmt.Sprint(must(learned.OriginOfJob(t.Context(), mem.New(), &job.Spec{Teacher: &job.Teacher{Model: address}}))); got != want {
			t.Errorf("%s: %s, want %s", address, got, want)
		}
	}
	both := &job.Spec{Teacher: &job.Teacher{Model: "yolox_nano"}}
	both.Student.Init, both.Teacher.Second.Model = "resnet18", "resnet50"
	if got := must(learned.OriginOfJob(t.Context(), mem.New(), both)); len(got) != 3 || got[0].Role != origin.Weights || got[2].Role != origin.SecondTeacher {
		t.Errorf("with a second teacher: %v", got)
	}
	if asked := hub.Requests(); len(asked) > 0 {
		t.Errorf("the hub was asked: %v", asked)
	}
}

func TestOriginOfAnEarlierRelease(t *testing.T) {
	run := t.TempDir()
	spec := must(job.Decode([]byte("name: a\ndataset: {train: train}\nepochs: 1\n"), "job.yaml", nil))
	spec.Student.Init = "yolox_tiny"
	testfile.Write(t, filepath.Join(run, wire.RecordName), testfile.Marshal(t, wire.Record{Digest: spec.Digest(), Spec: spec}))
	student := saveNetwork(t, filepath.Join(run, wire.StudentFolder), &nn.Provenance{Job: spec.Digest()}, "")
	has := func(want string) {
		t.Helper()
		if got := fmt.Sprint(must(learned.OriginOf(t.Context(), must(inference.Open(t.Context(), student))))); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	has("[weights: yolox_tiny@0.1.1rc0; licence: apache-2.0]")
	check(t, os.Remove(filepath.Join(run, wire.RecordName)))
	has("[weights: unknown (a model of an earlier release of Pupil); licence: unknown]")
}
