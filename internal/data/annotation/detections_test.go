package annotation_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/annotation"
	"pupil/internal/data/source"
)

// detect reads the results in a place for two images of 20 x 10 pixels and any others among the files, and returns all that it learns as text.
func detect(t *testing.T, f files, place string, names ...string) string {
	f["photos/007.png"], f["photos/a.b.png"] = photo(t, 20, 10), photo(t, 20, 10)
	root := f.write(t)
	var images []source.Image
	for _, name := range slices.Sorted(maps.Keys(f)) {
		if !strings.HasSuffix(name, ".png") {
			continue
		}
		file := filepath.Join(root, name)
		images = append(images, source.Image{Origin: file, Read: func(context.Context) ([]byte, error) { return os.ReadFile(file) }})
	}
	if place = filepath.Join(root, place); !source.IsDetections(t.Context(), place) {
		return "no detections"
	}
	o := annotation.DetectionOptions{Faint: 0.02, Names: names, Wanted: len(images)}
	d, err := source.ReadDetections(t.Context(), place, filepath.Join(root, "photos"), images, "", o)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintln(d.Images, d.Unnamed, d.Notes, d.Threshold)
}

func result(image string, category int, score float64) string {
	return fmt.Sprintf(`{"image_id":%s,"category_id":%d,"bbox":[5,2,10,6],"score":%g}`, image, category, score)
}

func TestDetections(t *testing.T) {
	const (
		dog       = "{dog 1 0.8 [0.25 0.2 0.75 0.8]}"
		first     = "[{[" + dog + "] <nil>} {[] <nil>}]"
		line      = "1 0.5 0.5 0.5 0.6 0.8\n0 0.5 0.5 0.1 0.1 0.001\n"
		index     = `{"categories":[{"id":1,"name":"dog"}],"images":[{"id":3,"file_name":"007.png"}`
		instances = index + `,{"id":7,"file_name":"a.b.png"}]}`
	)
	list := func(results ...string) string { return "[" + strings.Join(results, ",") + "]" }
	third, seventh := list(result("3", 1, 0.8)), result("7", 1, 0.8)
	for name, c := range map[string]struct {
		files files
		want  string
	}{
		"instances":       {files{"r.json": third, "i.json": instances}, first},
		"not listed":      {files{"r.json": third, "i.json": index + "]}"}, "{[] the teacher has no result"},
		"rival instances": {files{"r.json": third, "i.json": instances, "j.json": strings.Replace(index, "007", "a.b", 1) + "]}"}, "different images"},
		"no instances":    {files{"r.json": third}, "file of COCO's instances"},
		"from 0":          {files{"r.json": list(seventh, result(`"a.b"`, 0, 0.001)), "classes.txt": "cat\ndog"}, first + "  []"},
		"from 1":          {files{"r.json": list(seventh, result("7", 2, 0.001)), "photos/data.yaml": "names: [dog, cat]"}, first},
		"from either":     {files{"r.json": list(seventh), "classes.txt": "cat\ndog"}, "unclear whether"},
		"file_name":       {files{"r.json": list(result(`1,"file_name":"007.png"`, 1, 0.8)), "id2label.json": `{"0":"cat","1":"dog"}`}, first},
		"stray":           {files{"r.json": list(seventh, result(`"gone"`, 1, 0.8))}, "1 label has no image"},
		"percent":         {files{"r.json": list(result("7", 1, 80))}, "result 1: the score is 80"},
		"corners":         {files{"r.json": strings.Replace(list(seventh), "5,2,10,6", "10,5,18,9", 1)}, "left, top, width and height"},
		"cut short":       {files{"r.json": "[" + seventh}, "write it again"},
		"dataset":         {files{"r.json": instances[:len(instances)-1] + `,"annotations":` + third + "}"}, first},
		"lines":           {files{"r.json": `{"name":"007.png","boxes":[{"class":"dog","score":0.8,"box":[5,2,15,8]}],"counts":{}}`}, "{dog  0.8 [0.25 0.2 0.75 0.8]}"},
		"shards":          {files{"r.json": `{"weight_map":{"bbox_predictor.bias":"a"}}`}, "no detections"},
		"YOLO":            {files{"labels/007.txt": line, "classes.txt": "cat\ndog"}, first + "  [1 image is learned as empty"},
		"pose":            {files{"labels/007.txt": "1 0.5 0.5 0.5 0.6 0.1 0.1 1 0.8", "data.yaml": "names: [cat, dog]\nkpt_shape: [1, 3]"}, first},
		"no scores":       {files{"labels/007.txt": "1 0.5 0.5 0.5 0.6"}, "count as certain"},
		"other names":     {files{"labels/007.txt": line, "classes.txt": "cat"}, "some have no name"},
		"network":         {files{"labels/007.txt": line, "labels/model.safetensors": "x"}, "no detections"},
	} {
		place := "labels"
		if c.files["r.json"] != "" {
			place = "r.json"
		}
		if got := detect(t, c.files, place); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
	if got := detect(t, files{"labels/007.txt": line}, "labels", "cat", "dog"); !strings.Contains(got, first) {
		t.Errorf("with given names: %s", got)
	}
}

func FuzzDetections(f *testing.F) {
	f.Add("["+result("3", 1, 0.8)+"]", `{"images":[{"id":3,"file_name":"007.png","width":40,"height":20}]}`)
	for _, seed := range []string{megaDetector, mmDetection, summary, "1 0.5 0.5 0.5 0.6 0.3 0.3 0.9 0.7 0.4 0.9 0.8 2"} {
		f.Add(seed, "names: [a]\nkpt_shape: [2, 3]")
	}
	f.Fuzz(func(t *testing.T, results, instances string) {
		detect(t, files{"r.json": results, "i.json": instances}, "r.json")
		detect(t, files{"labels/007.txt": results, "labels/007.json": results, "data.yaml": instances}, "labels")
	})
}
