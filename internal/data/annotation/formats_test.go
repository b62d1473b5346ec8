package annotation_test

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/source"
)

func voc(width, height int, class string, box ...int) string {
	return fmt.Sprintf("<annotation><size><width>%d</width><height>%d</height></size>\n<object><name>%s</name><bndbox><xmin>%d</xmin><ymin>%d</ymin>"+
		"<xmax>%d</xmax><ymax>%d</ymax></bndbox><difficult>%d</difficult></object></annotation>", width, height, class, box[0], box[1], box[2], box[3], box[4])
}

func coco(annotation string) string {
	return `{"images":[{"id":7,"file_name":"1.png","width":5,"height":4}],"categories":[{"id":0,"name":"all"},{"id":3,"name":"a","supercategory":"all"}],` + "\n" +
		`"annotations":[{"id":9,"image_id":7,"category_id":3,` + annotation + `}]}`
}

func labelMe(shapes string) string {
	return `{"shapes":[` + shapes + `],"imagePath":"..\\1.png","imageWidth":5,"imageHeight":4}`
}

func cvat(shapes string) string {
	return `<?xml version="1.0" encoding="utf-8"?><annotations><version>1.1</version><meta><job><labels><label><name>a</name></label></labels></job></meta>` +
		"\n" + `<image name="1.png" width="5" height="4">` + shapes + `</image></annotations>`
}

func labelStudio(kind, value string) string {
	return `[{"id":1,"data":{"image":"/data/upload/1/0a1b2c3d-1.png"},"annotations":[{"result":[{"id":"x","original_width":5,"original_height":4,"type":"` + kind +
		`labels","value":{"` + kind + `labels":["a"],` + value + `}}]},{"was_cancelled":true,"result":[]}]}]`
}

type labelFile struct{ name, content string }

// corners has the same shape in each format, on an image of 5 x 4 pixels. The encodings are those of pycocotools and label-studio-converter.
func corners(t *testing.T) map[string]labelFile {
	return map[string]labelFile{
		"YOLO":             {"1.txt", "0 0.2 0.25 0.4 0.25 0.4 0.5 0.8 0.5 0.8 0.75 0.2 0.75"},
		"COCO":             {"a.json", coco(`"bbox":[1,1,3,2],"segmentation":[[1,1,2,1,2,2,4,2,4,3,1,3]]`)},
		"COCO, runs":       {"a.json", coco(`"segmentation":{"size":[4,5],"counts":[5,2,3,1,3,1,5]}`)},
		"COCO, compressed": {"a.json", coco(`"segmentation":{"size":[4,5],"counts":"523O002"}`)},
		"LabelMe":          {"1.json", labelMe(`{"label":"a","shape_type":"polygon","group_id":null,"points":[[1,1],[2,1],[2,2],[4,2],[4,3],[1,3]]}`)},
		"LabelMe, group": {"other.json", labelMe(`{"label":"a","group_id":1,"points":[[1,1],[2,1],[2,2],[1,2]]},` +
			`{"label":"a","group_id":1,"points":[[1,2],[4,2],[4,3],[1,3]]}`)},
		"LabelMe, mask": {"1.json", labelMe(`{"label":"a","shape_type":"mask","points":[[1,1],[3,2]],"mask":"` +
			base64.StdEncoding.EncodeToString([]byte(grey(t, "100/111"))) + `"}`)},
		"CVAT":                {"a.xml", cvat(`<polygon label="a" points="1,1;2,1;2,2;4,2;4,3;1,3"/><tag label="b"/>`)},
		"CVAT, mask":          {"a.xml", cvat(`<mask label="a" rle="0, 1, 2, 3" left="1" top="1" width="3" height="2"/>`)},
		"Label Studio":        {"a.json", labelStudio("polygon", `"points":[[20,25],[40,25],[40,50],[80,50],[80,75],[20,75]]`)},
		"Label Studio, brush": {"a.json", labelStudio("brush", `"format":"rle","rle":[0,0,0,80,57,27,254,23,0,143,254,248,5,191,252,46,0]`)},
	}
}

func TestOutlines(t *testing.T) {
	p := photo(t, 5, 4)
	for name, l := range corners(t) {
		f := files{"1.png": p, l.name: l.content, "classes.txt": "a"}
		check(t, map[string]example{
			name:               {f, source.Options{}, "masks background,a; 1.png 00000/01000/01110/00000", "use --task boxes"},
			name + " as boxes": {f, asBoxes, "boxes a; 1.png a[20 25 80 75]", ""},
		})
	}
}

func TestShapes(t *testing.T) {
	const box, point = "boxes a; 1.png a[20 25 80 75]", "boxes a; 1.png a[30 37.5 50 62.5]point"
	p := photo(t, 5, 4)
	one := func(name, content, want, says string) example {
		return example{files: files{"1.png": p, name: content, "classes.txt": "a"}, want: want, says: says}
	}
	check(t, map[string]example{
		"YOLO from Windows":    one("1.txt", "\ufeff0 0.5 0.5 0.6 0.5 0.93\r\n\r\n", box, ""),
		"YOLO, clipped":        one("1.txt", "\n0 1 0.5 1 0.5", "boxes a; 1.png a[50 25 100 75]", "1.txt, line 2"),
		"YOLO, outside":        one("1.txt", "0 1.5 0.5 0.2 0.5", "boxes a; 1.png", "outside the image"),
		"YOLO in pixels":       one("1.txt", "0 2 2 3 2", "error", "1.txt, line 1: its coordinates are not fractions"),
		"YOLO, other class":    one("1.txt", left+right, "error", "line 2: the class is 1"),
		"YOLO, short line":     one("1.txt", left+"0 0.5 0.5", "error", "line 2: it has 3 numbers"),
		"YOLO, NaN":            one("1.txt", left+"0 nan 0.5 1 1", "error", `line 2: "nan"`),
		"VOC":                  one("1.xml", voc(5, 4, "a", 2, 2, 4, 3, 0), box, "Pascal VOC"),
		"VOC, difficult":       one("1.xml", voc(0, 0, "a", 2, 2, 4, 3, 1), box+"crowd", ""),
		"VOC, larger":          one("1.xml", voc(10, 8, "a", 3, 3, 8, 6, 0), box, "stretched"),
		"VOC, another image":   one("1.xml", voc(40, 10, "a", 3, 3, 8, 6, 0), "error", "is for 40 x 10 pixels"),
		"COCO, crowd":          one("a.json", coco(`"bbox":[1,1,3,2],"iscrowd":1,"segmentation":[]`), box+"crowd", "COCO"),
		"COCO, box as outline": one("a.json", coco(`"bbox":[1,1,3,2],"segmentation":[[1,1,4,1,4,3,1,3]]`), box, ""),
		"COCO, point":          one("a.json", coco(`"keypoints":[2,2,2,0,0,0]`), point, "guessed"),
		"COCO, short runs":     one("a.json", coco(`"segmentation":{"size":[4,5],"counts":[5,2]}`), "error", "annotation 9: its runs add up to 7"),
		"COCO, cut short":      {files{"1.png": p, "a.json": coco(`"bbox":[1,1,3,2]`)[:210]}, asBoxes, "error", "a.json: it is truncated"},
		"LabelMe":              one("1.json", labelMe(`{"label":"a","shape_type":"rectangle","points":[[4,3],[1,1]]},{"label":"a","shape_type":"line"}`), box, "shape 2"),
		"LabelMe, point":       one("1.json", labelMe(`{"label":"a","shape_type":"point","points":[[2,2]]}`), point, ""),
		"CVAT":                 one("a.xml", cvat(`<box label="a" xtl="1" ytl="1" xbr="4" ybr="3"/>`), box, "CVAT"),
		"CVAT, rotated":        one("a.xml", cvat(`<ellipse label="a" cx="2.5" cy="2" rx="1" ry="1.5" rotation="90"/>`), "masks background,a; 1.png 00000/01110/01110/00000", ""),
		"CVAT, point":          one("a.xml", cvat(`<points label="a" points="2,2"/>`), point, ""),
		"CVAT, half a box":     one("a.xml", cvat(`<box label="a" xtl="1" ytl="1"/>`), "error", "a.xml, line 2: the box has no xbr"),
		"Label Studio":         one("a.json", labelStudio("rectangle", `"x":20,"y":25,"width":60,"height":50`), box, "Label Studio"),
		"Label Studio, point":  one("a.json", labelStudio("keypoint", `"x":40,"y":50,"width":0.3`), point, ""),
		"Label Studio, turned": {
			files{"1.png": p, "a.json": labelStudio("rectangle", `"x":80,"y":25,"width":40,"height":75,"rotation":90`)}, asBoxes, box, "",
		},
		"small over large": {
			files{"1.png": p, "1.txt": "1 .4 .5 .6 .5 .6 .75 .4 .75\n0 .2 .25 .8 .25 .8 .75 .2 .75"}, asMasks, "masks background,0,1; 1.png 00000/01110/01210/00000", "",
		},
		"strokes": {
			files{"1.png": p, "1.txt": "1 0 0 1 0 1 .25 0 .25\n0 0 .75 1 .75 1 1 0 1", "classes.txt": "a\nbackground"},
			asMasks, "masks background,a; 1.png 00000/?????/?????/11111", "are unknown",
		},
		"points in a row": {
			files{"1.png": photo(t, 100, 100), "1.txt": "0 .3 .5 0 0\n0 .34 .5 0 0"}, asBoxes, "boxes 0; 1.png 0[28 48 32 52]point 0[32 48 36 52]point", "",
		},
	})
}

// TestDamagedFiles changes labels at random. They must be refused, or give targets that can be decoded.
func TestDamagedFiles(t *testing.T) {
	r, p, all := random.New(random.PurposeTest), photo(t, 5, 4), corners(t)
	all["VOC"] = labelFile{"1.xml", voc(5, 4, "a", 2, 2, 4, 3, 0)}
	all["table"] = labelFile{"a.csv", "file,class,xmin,ymin,xmax,ymax\n1.png,a,1,1,4,3\n"}
	all["mask"] = labelFile{"1_mask.png", paletted(t, "00110/01100/00000/00000", black, red)}
	pieces := []string{"", "0", "-1", "1e308", "99999999999", "1e-300", "null", "NaN", `"`, "[]", "{}", ",", "\n", "<", "7.5"}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		accepted, l := 0, all[name]
		for i := range 40 {
			at := r.IntN(len(l.content))
			if digit := strings.IndexAny(l.content[at:], "0123456789"); digit >= 0 && i%4 > 0 {
				at += digit
			}
			root := files{"1.png": p, l.name: l.content[:at] + pieces[r.IntN(len(pieces))] + l.content[at+1:]}.write(t)
			for _, o := range []source.Options{asMasks, asBoxes} {
				if got, _ := read(t, root, o); got != "error" {
					accepted++
				}
			}
		}
		if accepted == 0 && name != "mask" {
			t.Errorf("%s: every change was refused, so none reached the painter", name)
		}
	}
}

// FuzzLabels reads any label file: it is refused, or gives targets that can be decoded.
func FuzzLabels(f *testing.F) {
	f.Add(uint8(0), "0 0.5 0.5 0.6 0.5")
	f.Add(uint8(1), voc(5, 4, "a", 2, 2, 4, 3, 0))
	f.Add(uint8(1), cvat(`<mask label="a" rle="0, 1, 2, 3" left="1" top="1" width="3" height="2"/>`))
	f.Add(uint8(2), coco(`"segmentation":{"size":[4,5],"counts":"523O002"}`))
	f.Add(uint8(2), labelMe(`{"label":"a","points":[[1,1],[2,1],[2,2]]}`))
	f.Add(uint8(2), labelStudio("brush", `"rle":[0,0,0,80,57,27,254,23,0,143,254,248,5,191,252,46,0]`))
	f.Add(uint8(3), "file,class,x,y,w,h\n1.png,a,1,1,3,2")
	f.Add(uint8(3), "1.png,1,1,4,3,a")
	f.Add(uint8(4), "train: [a, .]\nval: 1.txt\nnames: [a]")
	f.Fuzz(func(t *testing.T, kind uint8, content string) {
		root := files{"1.png": photo(t, 5, 4), []string{"1.txt", "1.xml", "1.json", "a.csv", "data.yaml"}[kind%5]: content}.write(t)
		read(t, root, asMasks)
		read(t, root, asBoxes)
	})
}

func TestLabelStudioTasksWithSeveralImages(t *testing.T) {
	p := photo(t, 5, 4)
	export := func(data string, places ...string) files {
		var regions []string
		for i, place := range places {
			regions = append(regions, fmt.Sprintf(`{%s,"original_width":5,"original_height":4,"type":"rectanglelabels",`+
				`"value":{"rectanglelabels":["%c"],"x":20,"y":25,"width":60,"height":50}}`, place, 'a'+i))
		}
		return files{"1.png": p, "2.png": p, "a.json": `[{"id":1,"data":` + data + `,"annotations":[{"result":[` + strings.Join(regions, ",") + `]}]}]`}
	}
	const want = "boxes a,b; 1.png b[20 25 80 75]; 2.png a[20 25 80 75]"
	check(t, map[string]example{
		"pages":      {export(`{"pages":["1.png","2.png"]}`, `"item_index":1`, `"item_index":0`), asBoxes, want, ""},
		"two fields": {export(`{"left_url":"1.png","right_url":"2.png"}`, `"to_name":"right"`, `"to_name":"left"`), asBoxes, want, ""},
		"unrelated":  {export(`{"one":"1.png","two":"2.png"}`, `"to_name":"right"`, `"to_name":"left"`), asBoxes, "error", "name each field like its <Image>"},
	})
}
