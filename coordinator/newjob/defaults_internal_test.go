package newjob

import (
	"fmt"
	"strings"
	"testing"

	"pupil/coordinator/recipe"
	"pupil/internal/stock"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
)

func TestChooseNetworks(t *testing.T) {
	files := map[string][]byte{}
	for _, name := range []string{"config.json", "model.safetensors"} {
		files[name] = testfile.Read(t, "../../deploy/examples/fashion-teacher/"+name)
	}
	dinov2, siglip, smallStudent, students := stock.DINOv2, stock.SigLIP, stock.SmallStudent, stock.Students
	last := students[len(students)-1]
	all := []stock.Model{dinov2, siglip, smallStudent, students[0], last}
	for name, c := range map[string]struct {
		Config
		served           []stock.Model // nil: the hub is not to be asked
		unlabelled       bool
		teacher, student stock.Model
		said             string
	}{
		"by default":         {served: all, teacher: dinov2, student: students[0], said: "dinov2-small: 88 MB, once; licence: Apache-2.0"},
		"small":              {Config: Config{Small: true}, served: all, teacher: dinov2, student: smallStudent},
		"with words":         {Config: Config{Classes: []string{"a", "b"}}, served: all, unlabelled: true, teacher: siglip, student: students[0]},
		"the last student":   {served: []stock.Model{dinov2, last}, teacher: dinov2, student: last, said: "starts from timm/resnet18.a1_in1k, since"},
		"no teacher served":  {served: students, student: students[0], said: "on the labels only"},
		"no teacher wanted":  {Config: Config{Teacher: None}, served: all, student: students[0]},
		"random weights":     {Config: Config{Start: None}, served: all},
		"no hub":             {said: "copy the files of https://huggingface.co/timm/mobilenetv3_large_100.ra_in1k"},
		"a heap with no hub": {unlabelled: true, said: "pass it to --teacher"},
		"a heap alone":       {Config: Config{Teacher: None}, unlabelled: true, said: "need a teacher"},
	} {
		t.Run(name, func(t *testing.T) {
			hub := testhub.Use(t)
			for _, s := range c.served {
				hub.Publish(s.Name, testhub.Model{Files: files})
			}
			if c.served == nil {
				t.Setenv("HF_HUB_OFFLINE", "1")
			}
			var notices []string
			w := recipe.Wish{Head: c.unlabelled, Pictures: recipe.Pictures{Train: 20, Classes: []int{10, 10}}}
			err := quiet(t, c.Config, &notices).chooseNetworks(t.Context(), &w)
			if said := fmt.Sprint(notices, err); (err != nil) != (c.unlabelled && c.served == nil) || !strings.Contains(said, c.said) {
				t.Fatal(said)
			}
			if repository(w.Teacher) != c.teacher.Name || repository(w.Start) != c.student.Name || w.Head != (c.unlabelled || w.Teacher != nil) {
				t.Errorf("the teacher is %q, the student %q; head: %v", repository(w.Teacher), repository(w.Start), w.Head)
			}
			if c.Start == None && len(hub.Requests()) > 0 {
				t.Errorf("the hub was asked: %v", hub.Requests())
			}
		})
	}
}

func repository(m *recipe.Model) string {
	if m == nil {
		return ""
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(m.Location, "hf://"), "@")
	return name
}
