//go:build training

package testcluster_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/job/card"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/worker/student"
)

// publisher runs commands that reach a hub with two networks.
type publisher struct {
	updater
	programs       testcluster.Binaries
	start, teacher string // as a source words them
}

func newPublisher(t *testing.T) publisher {
	hub, untrained := testhub.New(t), t.TempDir()
	n, err := nn.New(arch.Config{Architecture: "mobilenet_v2", Width: 0.25, Size: 32, Channels: 3})
	if err != nil {
		t.Fatal(err)
	}
	state := n.NewState()
	n.Init(state, 1)
	if err := nn.SaveFolder(t.Context(), testbucket.Folder(t, untrained), n, state, nn.ModelConfig{Config: n.Config()}, nil); err != nil {
		t.Fatal(err)
	}
	publish := func(name, folder, licence string) string {
		files := map[string][]byte{}
		for _, file := range []string{nn.ConfigFile, nn.WeightsFile} {
			files[file] = testfile.Read(t, filepath.Join(folder, file))
		}
		return fmt.Sprintf("hf://%s@%s; licence: %s", name, hub.Publish(name, testhub.Model{Files: files, Licence: licence}), licence)
	}
	return publisher{
		updater{t, clothes(t, 40)},
		testcluster.Build(t).With(hub.Environment()...),
		publish("acme/net", untrained, "mit"), publish("acme/clothes", fashionTeacher(), "cc-by-nc-4.0"),
	}
}

func (p publisher) pupil(args string) (out []byte, said string) {
	p.Helper()
	var messages strings.Builder
	cmd := p.programs.Command(p.Context(), p.programs.Pupil(), strings.Fields(args)...)
	cmd.Dir, cmd.Stderr = p.folder, &messages
	out, err := cmd.Output()
	if err != nil {
		p.Fatalf("%s: %v\n%s", args, err, &messages)
	}
	return out, messages.String()
}

// origin checks that pupil inspect and the Go package agree on a model, and that it has some sources.
func (p publisher) origin(model string, want ...string) card.Summary {
	p.Helper()
	var reports []card.Summary
	out, _ := p.pupil("inspect --json " + model)
	testfile.JSON(p, out, &reports)
	s := reports[0]
	var got []string
	for _, source := range s.Origin {
		got = append(got, source.String())
	}
	if !slices.Equal(got, want) {
		p.Errorf("%s comes from %q, want %q", model, got, want)
	}
	m, err := student.Open(p.Context(), p.path(model))
	if err != nil {
		p.Fatal(err)
	}
	defer m.Close()
	if m.ID() != s.ID || !bytes.Equal(testfile.Marshal(p, m.Origin()), testfile.Marshal(p, s.Origin)) || !slices.Equal(m.Licences(), s.Licences) {
		p.Errorf("%s: Go has %s and %v, but inspect has %+v", model, m.ID(), m.Origin(), s)
	}
	return s
}

// card is origin for a folder, whose card must say the same, and name nothing private. It returns the card.
func (p publisher) card(model string, want ...string) string {
	p.Helper()
	s, text := p.origin(model, want...), string(testfile.Read(p, p.path(model+"/"+card.File)))
	says := []string{s.ID}
	for _, source := range s.Origin {
		says = append(says, source.Name, source.Revision, source.Licence)
	}
	if slices.ContainsFunc(says, func(part string) bool { return !strings.Contains(text, part) }) {
		p.Errorf("the card of %s lacks one of %q:\n%s", model, says, text)
	}
	if slices.ContainsFunc([]string{p.folder, "few/", ".png", "secret"}, func(private string) bool { return strings.Contains(text, private) }) {
		p.Errorf("the card of %s cannot be published:\n%s", model, text)
	}
	return text
}

// TestCardsKeepTheOrigin follows two published networks through the ways in which one model comes from another.
func TestCardsKeepTheOrigin(t *testing.T) {
	t.Parallel()
	const brief = " --minutes 0.2 --set steps=2"
	p := newPublisher(t)
	weights, teacher := "weights: "+p.start, "teacher: "+p.teacher
	p.move("few/train/9", "later/9")
	var first updated
	out, _ := p.pupil("train few/train secret --json --start-from hf://acme/net --teacher hf://acme/clothes --set name=secret --set student.size=32" + brief)
	testfile.JSON(t, out, &first)
	expect(t, p.card("secret/student", weights, teacher),
		`pupil train IMAGES FOLDER --minutes 0.2 --set name=NAME --set student.size=32 --set steps=2 --start-from hf://acme/net --teacher hf://acme/clothes\n`,
		fmt.Sprintf(`accuracy \| %.1f%%`, 100**first.Classifier.Accuracy), first.WeightsSHA256, first.JobDigest, `\d ms for an image`)

	p.pupil("eval secret --best=teacher")
	expect(t, p.card("secret/best", "weights: "+p.teacher), "pupil eval RUN --best=teacher", `accuracy \| [6-9]\d`, first.JobDigest)
	p.pupil("eval secret --best=cascade")
	expect(t, p.card("secret/best", weights, teacher), "It is a cascade", `accuracy \| `, "pupil eval RUN --best=cascade")

	p.pupil("update secret later second" + twoSteps)
	p.move("second/student", "alone")
	for _, run := range []string{"secret", "second"} {
		os.RemoveAll(p.path(run))
	}
	expect(t, p.card("alone", weights, teacher), "pupil update JOB IMAGES FOLDER --set steps=2", "started from")

	p.pupil("export alone --out alone.safetensors")
	p.origin("alone.safetensors", weights, teacher)
	for _, out := range []string{"a.onnx", "a.tflite --for tflite", "page --for browser", "chip --for micro --images few/test/0"} {
		p.pupil("export alone --out " + out)
	}
	for _, file := range []string{"a.onnx", "a.tflite", "page/model.js", "chip/model.h", "chip/model.tflite"} {
		if data := testfile.Read(t, p.path(file)); !bytes.Contains(data, []byte("hf://acme/net")) || !bytes.Contains(data, []byte("cc-by-nc-4.0")) {
			t.Errorf("%s lacks the origin", file)
		}
	}

	p.pupil("train few/test cut --teacher alone --shrink 0.6" + brief)
	taught := []string{"teacher: " + p.start, teacher, "teacher: unknown (a student of Pupil); licence: inherited"}
	p.card("cut/student", weights, teacher, taught[0], taught[2])
	p.pupil("train few/test chip-run --teacher none --start-from alone --flash 200kB" + brief)
	p.card("chip-run/student", weights, teacher)

	cluster := testcluster.StartCluster(t, 1)
	cluster.StartWorker("w")
	cluster.JSON(new(updated), strings.Fields("train "+p.path("few/test")+" "+p.path("remote")+" --for-cluster --run far --start-from none --set student.width=0.25 --teacher "+p.path("alone")+brief)...)
	expect(t, p.card("remote/student", taught...), "--teacher TEACHER", "started from random values")

	own := []byte("# Ours\n")
	testfile.Write(t, p.path("remote/student/"+card.File), own)
	cluster.JSON(new(updated), "download", "far", p.path("remote"))
	if !bytes.Equal(testfile.Read(t, p.path("remote/student/"+card.File)), own) {
		t.Error("a second download has replaced the user's card")
	}
}

// TestCardsFollowTheirModels changes a model in its folder.
func TestCardsFollowTheirModels(t *testing.T) {
	t.Parallel()
	p := newPublisher(t)
	weights := "weights: " + p.teacher
	p.pupil("fit-head hf://acme/clothes few/train --out secret/ --holdout 0.2")
	fitted := p.card("secret", weights)
	expect(t, fitted, `pupil fit-head STUDENT IMAGES --holdout 0.2\n`, "measured on 80 images", "fitted to 400 images", "`9` \\| 8 \\| ")

	p.pupil("calibrate secret few/test --min-recall 6=0.8")
	calibrated := p.card("secret", weights)
	expect(t, calibrated, "`6` \\| 80% \\| ", "measured on 80 images")

	own := []byte(calibrated + "\nAsk Anna.\n")
	testfile.Write(t, p.path("secret/"+card.File), own)
	_, said := p.pupil("calibrate secret --min-recall none")
	if expect(t, said, "README.md is your own"); !bytes.Equal(testfile.Read(t, p.path("secret/"+card.File)), own) {
		t.Error("the edited card has been replaced")
	}
	if now, _ := p.pupil("inspect secret --card"); bytes.Contains(now, []byte("## Recall")) || !bytes.Contains(now, []byte(p.origin("secret", weights).ID)) {
		t.Errorf("the new card is:\n%s", now)
	}
}
