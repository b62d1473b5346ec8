package command

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/model/inference"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
)

func TestIdentifySorts(t *testing.T) {
	h := newHousehold(t)
	h.move("people/bert", "people/=bert")
	h.enroll("people")
	h.put("new/three.png", photograph(t, 5, 0, 1, 9))
	h.put("new/stranger.png", photograph(t, 5, 9))
	h.put("new/wall.png", testface.PNG(t, testface.Draw(64, 64)))
	table := output(t, identifyCommand(), h.model, "new", "--gallery", h.gallery, "--sort", "sorted", "--csv", "-", "--xmp")
	hasAll(t, table, "name,identity,known,ambiguous,nearest,cosine,left,top,right,bottom,unsure,sorted\n",
		"three.png,anna,true,", "three.png,'=bert,true,", ",136,0,192,56,", "three.png,unknown,false,", "wall.png,,,,,,,,,,false,")
	files, _ := filepath.Glob("sorted/*/*.png")
	if got := filepath.ToSlash(strings.Join(files, " ")); got != "sorted/=bert/three.png sorted/_none-of-these/stranger.png sorted/_nothing-found/wall.png sorted/anna/three.png" {
		t.Error(got)
	}
	hasAll(t, string(read(t, "sorted/anna/three.png.xmp")), ">anna<", ">=bert<")

	output(t, enrollCommand(), h.model, "people", "--gallery", "whole", "--faces=false")
	hasAll(t, output(t, identifyCommand(), h.model, "people/anna/0.png", "--gallery", "whole", "--sort", "again", "--csv", "-"),
		"nearest,cosine,unsure,sorted\n", "0.png,anna,true,", ",again/")
}

func TestExtractFaces(t *testing.T) {
	modelFolder, finder := testface.Model(t, true), "--face-finder="+testface.Finder(t)
	folder := album(t, map[string][]byte{"a.png": photograph(t, 0, 0, 1, 2), "b.png": photograph(t, 0, 3, 2), "wall.png": testface.PNG(t, testface.Draw(64, 64))})
	table := output(t, extractCommand(), modelFolder, folder, finder, "--format", "csv", "--normalize")
	hasAll(t, table, "wall.png has no face", "name,class,left,top,right,bottom,f0,")
	if _, features, ok := strings.Cut(table, "b.png,,136,0,192,56,"); !ok || !strings.Contains(table, "a.png,,208,0,264,56,"+features) {
		t.Errorf("the same face has other features:\n%s", table)
	}
	out := filepath.Join(t.TempDir(), "faces")
	hasAll(t, output(t, extractCommand(), modelFolder, folder, finder, "--out", out+".npy"), "5 faces in 3 images")
	hasAll(t, string(read(t, out+".names.txt")), "b.png\t136\t0\t192\t56\n")
	hasAll(t, output(t, extractCommand(), modelFolder, folder, finder), `"box":[136,0,192,56],"features":[`)

	// Aligned faces need no finder.
	t.Setenv("HF_HUB_OFFLINE", "1")
	t.Setenv("HF_HUB_CACHE", t.TempDir())
	m, err := inference.Open(t.Context(), modelFolder)
	succeeds(t, err)
	for side, want := range map[int]string{m.Config.Size: "so they are taken for aligned faces", 2 * m.Config.Size: "warning: the images are squares"} {
		text, messages, err := perform(extractCommand(), testface.PNG(t, testface.Draw(side, side)), modelFolder, "-")
		succeeds(t, err)
		hasAll(t, messages+text, want, `{"name":"-","features":[`)
	}
	hasAll(t, fmt.Sprint(fails(extractCommand(), modelFolder, folder)), "expects aligned faces", "--faces=false")
}

func TestHeadOfAStudentForFaces(t *testing.T) {
	model, finder, people := t.TempDir(), "--face-finder="+testface.Finder(t), portraits(t, nil)
	testfile.Copy(t, model, "../../internal/tools/testcluster/testdata/released/4115c1d/more/faces/trained/student")
	output(t, fitHeadCommand(), model, people, finder)
	hasAll(t, fmt.Sprint(fails(predictCommand(), model, people, finder, "--explain", t.TempDir())), "ends with an embedding")
	exported := filepath.Join(t.TempDir(), "model.safetensors")
	output(t, exportCommand(), model, "--out", exported)
	hasAll(t, output(t, predictCommand(), exported, album(t, map[string][]byte{"a.png": photograph(t, 0, 0, 1)}), finder), "only the largest face counts")
}
