package annotation_test

import (
	"fmt"
	"strings"
	"testing"
)

// Each of these has a dog in 007.png.
const (
	megaDetector = `{"images":[{"file":"photos\\007.png","detections":[{"category":"1","conf":0.8,"bbox":[0.25,0.2,0.5,0.6]},` +
		`{"category":"1","conf":-0.9,"bbox":[0,0,0.2,0.2]}]},{"file":"photos\\a.b.png","detections":[]}],"detection_categories":{"1":"dog"},` +
		`"info":{"detector_metadata":{"typical_detection_threshold":0.2}}}`
	mmDetection = `{"labels": [1], "scores": [0.8], "bboxes": [[5, 2, 15, 8]]}`
	summary     = `[{"name": "dog", "class": 1, "confidence": 0.8, "box": {"x1": 5, "y1": 2, "x2": 15, "y2": 8}}]`

	foundDog = "{dog 1 0.8 [0.25 0.2 0.75 0.8]}"
	onlyDog  = "[{[" + foundDog + "] <nil>} {[] <nil>}]"
)

func TestColumnsOfUltralytics(t *testing.T) {
	const box = "1 0.5 0.5 0.5 0.6"
	pose := func(points int, visible string) string {
		line := box
		for k := range points {
			line += fmt.Sprintf(" %.2f %.2f%s", 0.3+float64(k*3%5)/10, 0.22+float64(k*k%7)/12, visible)
		}
		return line
	}
	for name, line := range map[string]string{
		"box": box, "people": pose(17, " 0.97"), "people without visibility": pose(17, ""), "hands": pose(21, " 0.97"), "animals": pose(12, ""),
		"rotated": "1 0.25 0.5 0.5 0.2 0.75 0.5 0.5 0.8", "outline": "1 0.25 0.2 0.5 0.3 0.75 0.2 0.7 0.5 0.75 0.8 0.3 0.7",
	} {
		for end, score := range map[string]string{"": "1", " 0.8": "0.8", " 0.8 1": "0.8", " 0.8 31": "0.8", " 2": "1"} {
			got := detect(t, files{"labels/007.txt": line + end, "classes.txt": "cat\ndog"}, "labels")
			if !strings.Contains(got, strings.Replace(onlyDog, "0.8", score, 1)) {
				t.Errorf("%s that ends with %q: %s", name, end, got)
			}
		}
	}
	for text, want := range map[string]string{
		box + " 80":                             "it has 6 numbers",
		"1 0.1 0.1 0.9 0.9 0.9 0.1 0.1 0.8 0.8": "outlines or boxes with keypoints",
		strings.Repeat("1 0.25 0.2 0.75 0.2 0.5 0.8 0.8\n", 8) + "1 0.7\n1 0.5 0.5 0.5 0.6 0.7": "2 objects are left out",
	} {
		if got := detect(t, files{"labels/007.txt": text}, "labels"); !strings.Contains(got, want) {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func TestWritersOfResults(t *testing.T) {
	const (
		named = `7,"file_name":"007.png"`
		index = `{"categories":[{"id":1,"name":"cat"},{"id":2,"name":"dog"}],"images":[{"id":3,"file_name":"007.png"},{"id":7,"file_name":"a.b.png"}]}`
		mixed = "{[] the teacher's result for its name fits several images"
	)
	one := func(image string, category int) string { return "[" + result(image, category, 0.8) + "]" }
	with := func(box string, times int) string {
		return "[" + strings.Repeat(`,{"image_id":7,"category_id":1,"category_name":"dog","score":0.8,`+box+"}", times)[1:] + "]"
	}
	coco, other := "person\n", photo(t, 20, 10)
	for k := range 78 {
		coco += fmt.Sprintf("c%d\n", k+1)
	}
	coco += "toothbrush"
	both := "[" + result("7", 1, 0.8) + "," + result(`"a.b"`, 1, 0.8) + "]"
	for name, c := range map[string]struct {
		files files
		want  string
	}{
		"SAHI":               {files{"r.json": one(`3,"category_name":"dog"`, 1), "i.json": index}, onlyDog},
		"SAHI without names": {files{"r.json": one(`3,"category_name":"1"`, 1), "i.json": index}, onlyDog},
		"SAHI in a dataset":  {files{"r.json": `{"annotations":` + one(`3,"category_name":"dog"`, 1) + "," + index[1:]}, onlyDog},
		"other categories":   {files{"r.json": one("3", 0), "i.json": index}, "does not fit the categories"},
		"save_json":          {files{"r.json": one(named, 1), "data.yaml": "names: [dog, cat]"}, onlyDog},
		"save_json and ids":  {files{"r.json": one(named, 1), "i.json": `{"categories":[{"id":0,"name":"dog"},{"id":1,"name":"cat"}]}`}, onlyDog},
		"80 classes":         {files{"r.json": one(named, 23), "classes.txt": coco}, "{c22 23 "},
		"COCO's ids":         {files{"r.json": one("7", 90), "classes.txt": coco}, "{toothbrush 90 "},
		"either ids":         {files{"r.json": one("7", 80), "classes.txt": coco}, `80 is "c70" or "toothbrush"`},
		"rotated":            {files{"r.json": with(`"poly":[5,5,10,2,15,5,10,8]`, 1)}, onlyDog},
		"bbox_mode":          {files{"r.json": with(`"bbox":[5,2,15,8],"bbox_mode":0`, 1)}, onlyDog},
		"corners":            {files{"r.json": with(`"bbox":[10,2,15,8]`, 8)}, "{dog 1 0.8 [0.5 0.2 0.75 0.8]}"},
		"likely corners":     {files{"r.json": with(`"bbox":[6,2,15,8]`, 8)}, "would fit as corners"},
		"possible corners":   {files{"r.json": with(`"bbox":[5,2,15,8]`, 8)}, "could also be two corners"},
		"name or id":         {files{"r.json": one("7", 1), "i.json": index}, "gives 1 of these ids to other images"},
		"counted images":     {files{"r.json": "[" + result("0", 1, 0.8) + "," + result("1", 1, 0.8) + "]", "photos/1.png": other}, "seems to count"},
		"namesake below":     {files{"r.json": both, "photos/z/007.png": other}, "[" + mixed},
		"namesakes":          {files{"r.json": strings.Replace(both, "a.b", "c", 1), "photos/y/c.png": other, "photos/z/c.png": other}, "again} " + mixed},
		"padded namesake":    {files{"r.json": both, "photos/7.png": other}, "again} " + mixed},
		"namesake in YOLO":   {files{"labels/007.txt": "1 0.5 0.5 0.5 0.6", "labels/a.b.txt": "", "photos/z/007.png": other}, "<nil>} " + mixed},
		"MegaDetector":       {files{"r.json": megaDetector}, onlyDog},
		"stated threshold":   {files{"r.json": megaDetector}, "] 0.2\n"},
		"failure":            {files{"r.json": strings.Replace(megaDetector, `"detections":[]`, `"failure":"access"`, 1)}, `has failed with "access"`},
		"DetInferencer":      {files{"labels/007.json": mmDetection, "labels/a.b.json": `{"labels":[]}`, "labels/classes.json": `["cat","dog"]`}, onlyDog},
		"to_json":            {files{"labels/007.json": summary, "labels/a.b.json": "[]"}, onlyDog},
	} {
		place := "labels"
		if c.files["r.json"] != "" {
			place = "r.json"
		}
		if got := detect(t, c.files, place); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
