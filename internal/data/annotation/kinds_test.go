package annotation_test

import (
	"fmt"
	"image"
	"maps"
	"strings"
	"testing"

	"pupil/internal/data/source"
	"pupil/internal/data/target"
	"pupil/internal/tools/testfile"
)

// with returns some files and more.
func (f files) with(more files) files {
	all := maps.Clone(f)
	maps.Copy(all, more)
	return all
}

func assuming(task, words string) source.Options { return source.Options{Task: task, Assume: words} }

const (
	leftBox  = "a[0 0 50 100]"
	rightBox = "b[50 0 100 100]"
)

// export is a COCO file of one class for images of 4 x 2 pixels, of which the first few have a box.
func export(class, box string, boxed int, images ...string) string {
	var listed, annotations []string
	for i, name := range images {
		if listed = append(listed, fmt.Sprintf(`{"id":%d,"file_name":%q,"width":4,"height":2}`, i, name)); i < boxed {
			annotations = append(annotations, fmt.Sprintf(`{"image_id":%d,"category_id":1,"bbox":%s}`, i, box))
		}
	}
	return fmt.Sprintf(`{"images":[%s],"categories":[{"id":1,"name":%q}],"annotations":[%s]}`, strings.Join(listed, ","), class, strings.Join(annotations, ","))
}

func TestPairing(t *testing.T) {
	p := photo(t, 4, 2)
	named := func(image string) string {
		return strings.Replace(voc(4, 2, "a", 1, 1, 2, 2, 0), "<size>", "<filename>"+image+"</filename><size>", 1)
	}
	check(t, map[string]example{
		"numbered folders": {files: files{
			"images/set1_train/2.png": p, "images/set2_train/1.png": p, "labels/set1_train/1.txt": left, "labels/set1_train/2.txt": left, "classes.txt": "a",
		}, want: "boxes a; 2.png " + leftBox + "; 1.png ?", says: "1 label has no image in the corresponding folder"},
		"an export for each folder": {files: files{
			"images/day1/2.png": p, "images/day2/1.png": p, "annotations/instances_day1.json": export("a", "[0,0,2,2]", 2, "1.png", "2.png"),
		}, want: "boxes a; 2.png " + leftBox + "; 1.png ?"},
		"stale names inside": {
			files: files{"1.png": p, "2.png": p, "2.xml": named("8.png"), "3.xml": named("1.png")}, want: "boxes a; 1.png ?; 2.png " + leftBox, says: "3.xml",
		},
		"an export for each class": {
			files: files{"1.png": p, "a.json": export("a", "[0,0,2,2]", 1, "1.png"), "b.json": export("b", "[2,0,2,2]", 1, "1.png")},
			want:  "boxes a,b; 1.png " + leftBox + " " + rightBox,
		},
		"a folder for each class": {
			files: files{"images/1.png": p, "labels/a/1.txt": left, "labels/a/classes.txt": "a", "labels/b/1.txt": "0" + right[1:], "labels/b/classes.txt": "b"},
			want:  "boxes a,b; 1.png " + leftBox + " " + rightBox,
		},
		"batches with other classes": {
			files: files{"1.png": p, "2.png": p, "a.json": export("a", "[0,0,2,2]", 1, "1.png"), "b.json": export("b", "[2,0,2,2]", 1, "2.png")},
			want:  "boxes a,b; 1.png " + leftBox + "; 2.png " + rightBox, says: "2 images come with a list that lacks some classes",
		},
	})
}

func TestMaskLayouts(t *testing.T) {
	p, m := photo(t, 40, 20), grey(t, "0011/0011")
	const one, layered = " 0011/0011", "masks background,hair,skin; 1.png 1122/0022"
	hair, skin := grey(t, "1110/0000", 0, 255), grey(t, "0011/0011", 0, 255)
	faces := files{"images/1.png": p, "masks/hair/1.png": grey(t, "1100/0000", 0, 255), "masks/skin/1.png": skin}
	partly := faces.with(files{"images/2.png": p, "masks/skin/2.png": skin})
	check(t, map[string]example{
		"nnU-Net": {
			files: files{"imagesTr/c_0000.png": p, "labelsTr/c.png": m, "dataset.json": `{"labels":{"background":0,"tissue":1},"numTraining":1}`},
			want:  "masks background,tissue; c_0000.png" + one,
		},
		"Cityscapes": {files: files{
			"leftImg8bit/train/x/x_leftImg8bit.png": p, "gtFine/train/x/x_gtFine_labelIds.png": m, "gtFine/train/x/x_gtFine_instanceIds.png": grey(t, "0123/0123"),
			"gtFine/train/x/x_gtFine_color.png": coloured(t, "0011/0011", black, red), "label_colors.txt": "0 0 0 background\n255 0 0 road",
		}, want: "masks background,road; x_leftImg8bit.png" + one},
		"beside a JPEG":         {files: files{"1.jpg": p, "1.png": m}, options: assuming(target.Masks, ""), want: "masks background,object; 1.jpg" + one},
		"DeepGlobe":             {files: files{"1_sat.png": p, "1_mask.png": m}, want: "masks background,object; 1_sat.png" + one},
		"a folder for an image": {files: files{"a/image.png": p, "a/mask.png": m, "b/image.png": p}, want: "masks background,object; image.png" + one + "; image.png ?"},
		"a file for an object": {
			files: files{"1.png": p, "1_mask.png": skin, "1_mask_1.png": grey(t, "1000/0000", 0, 255), "classes.txt": "cyst"}, want: "masks background,cyst; 1.png 1011/0011",
		},
		"in a wrapper":          {files: files{"skin_segmentation/images/1.png": p, "skin_segmentation/masks/1.png": m}, want: "masks background,object; 1.png" + one},
		"a folder for a class":  {files: faces, want: layered},
		"named folders":         {files: files{"images/1.png": p, "masks_hair/1.png": faces["masks/hair/1.png"], "masks_skin/1.png": skin}, want: layered},
		"a suffix for a class":  {files: files{"images/1.png": p, "masks/1_hair.png": faces["masks/hair/1.png"], "masks/1_skin.png": skin}, want: layered},
		"small over large":      {files: faces.with(files{"masks/hair/1.png": hair}), want: "masks background,hair,skin; 1.png 1112/0022"},
		"a class is not there":  {files: partly, want: layered + "; 2.png ??22/??22", says: "pass --assume empty"},
		"and is said to be not": {files: partly, options: assuming("", "empty"), want: layered + "; 2.png 0022/0022"},
		"masks of two people":   {files: files{"images/1.png": p, "masks/anna/1.png": skin, "masks/bo/1.png": skin}, want: "error", says: "nearly the same pixels"},
		"1 here and 255 there": {
			files: files{"1.png": p, "1_mask.png": m, "2.png": p, "2_mask.png": skin}, want: "masks background,object; 1.png" + one + "; 2.png" + one, says: "both are read",
		},
	})
}

func TestStrokes(t *testing.T) {
	const strokes = "1.png 0???????/???????1"
	f := files{"images/1.png": photo(t, 8, 2), "labels/1.png": grey(t, "10000000/00000002")}
	named := f.with(files{"classes.txt": "cell\nwall"})
	check(t, map[string]example{
		"unsaid":               {files: f, want: "masks 0,1,2; 1.png 10000000/00000002", says: "88% of the masks' pixels are 0"},
		"said":                 {files: f, options: assuming("", "strokes"), want: "masks 1,2; " + strokes},
		"two names":            {files: named, want: "error", says: "--assume strokes"},
		"two names, said":      {files: named, options: assuming("", "strokes"), want: "masks cell,wall; " + strokes},
		"0 is background":      {files: named, options: assuming("", "background"), want: "masks background,cell,wall; 1.png 10000000/00000002"},
		"background is a name": {files: f.with(files{"classes.txt": "cell\nbackground"}), want: "masks background,cell; 1.png 1???????/???????0", says: "0 is unpainted"},
		"outlines": {
			files: files{"1.png": photo(t, 4, 2), "1.txt": "0 0 0 .5 0 .5 1 0 1", "classes.txt": "a"}, options: assuming(target.Masks, "strokes"),
			want: "masks background,a; 1.png 11??/11??",
		},
	})
}

func TestUnannotated(t *testing.T) {
	p := photo(t, 4, 2)
	f := files{"images/1.png": p, "images/2.png": p, "images/3.png": p, "labels/1.txt": left, "labels/2.txt": left}
	const two = "boxes a; 1.png " + leftBox + "; 2.png " + leftBox + "; 3.png"
	listed, ultralytics := f.with(files{"classes.txt": "a"}), f.with(files{"data.yaml": "names: [a]"})
	images := files{"1.png": p, "2.png": p, "3.png": p, "4.png": p}
	few := images.with(files{"a.json": export("a", "[0,0,2,2]", 1, "1.png", "2.png", "3.png", "4.png")})
	crowd := files{"1.png": photo(t, 5, 4), "a.json": coco(`"bbox":[1,1,3,2],"iscrowd":1`)}
	check(t, map[string]example{
		"no label file":     {files: listed, want: two + " ?", says: "1 image is unlabelled for having no label"},
		"said to be empty":  {files: listed, options: assuming("", "empty"), want: two},
		"beside data.yaml":  {files: ultralytics, want: two, says: "pass --assume unlabelled"},
		"said to be unseen": {files: ultralytics, options: assuming("", "unlabelled"), want: two + " ?"},
		"many beside it":    {files: ultralytics.with(files{"images/4.png": p}), want: two + " ?; 4.png ?"},
		"set aside":         {files: listed.with(files{"unlabelled/4.png": p}), options: assuming("", "empty"), want: two + "; 4.png ?"},
		"most are blank":    {files: few, want: "boxes a; 1.png " + leftBox + "; 2.png ?; 3.png ?; 4.png ?", says: "3 images are unlabelled for being listed"},
		"and said empty":    {files: few, options: assuming("", "empty"), want: "boxes a; 1.png " + leftBox + "; 2.png; 3.png; 4.png"},
		"some are blank": {
			files: images.with(files{"a.json": export("a", "[0,0,2,2]", 1, "1.png", "2.png")}), want: "boxes a; 1.png " + leftBox + "; 2.png; 3.png ?; 4.png ?",
			says: "1 image is learned as empty",
		},
		"no mask": {
			files: files{"1.png": p, "1_mask.png": grey(t, "0011/0011"), "2.png": p}, options: assuming("", "empty"),
			want: "masks background,object; 1.png 0011/0011; 2.png 0000/0000",
		},
		"a crowd":       {files: crowd, want: "boxes a; 1.png a[20 25 80 75]crowd", says: "pass --assume no-crowds"},
		"no crowds":     {files: crowd, options: assuming("", "no-crowds"), want: "boxes a; 1.png a[20 25 80 75]"},
		"other classes": {files: listed, options: source.Options{Classes: []string{"b"}}, want: "boxes b; 1.png; 2.png; 3.png ?", says: "2 objects are left out"},
		"a wrong word":  {files: listed, options: assuming("", "all"), want: "error", says: `"all" is not empty`},
		"CVAT's brush": {
			files:   crowd.with(files{"a.json": coco(`"iscrowd":1,"segmentation":{"size":[4,5],"counts":[5,2,3,1,3,1,5]},"attributes":{"occluded":false}`)}),
			options: asBoxes, want: "boxes a; 1.png a[20 25 80 75]",
		},
	})
}

func TestOddSpellings(t *testing.T) {
	p := photo(t, 4, 2)
	list := func(names, want string, labels ...string) example {
		return example{files: files{"1.png": p, "1.txt": strings.Join(labels, ""), "classes.txt": names}, want: strings.NewReplacer("L", "[0 0 50 100]", "R", "[50 0 100 100]").Replace(want)}
	}
	one := func(annotation, want string) example {
		return example{files: files{"1.png": photo(t, 5, 4), "a.json": strings.Replace(coco(annotation), `"width":5`, `"width":"5"`, 1)}, options: asBoxes, want: want}
	}
	check(t, map[string]example{
		"values and a unit":  list("1 euro\n2 euro\n5 euro", "boxes 1 euro,2 euro,5 euro; 1.png 2 euroR", right),
		"values and units":   list("1 euro\n2 euros", "boxes 1 euro,2 euros; 1.png 1 euroL 2 eurosR", left, right),
		"limits":             list("30 zone\n50 limit", "boxes 30 zone,50 limit; 1.png 30 zoneL", left),
		"indices":            list("0 cat\n1 dog", "boxes cat,dog; 1.png catL dogR", left, right),
		"indices from 1":     list("1 cat\n2 dog", "boxes cat,dog; 1.png catR", right),
		"old Macs":           list("a\rb\r", "boxes a,b; 1.png aL bR", strings.ReplaceAll(left+right, "\n", "\r")),
		"decimal commas":     list("a", "boxes a; 1.png aL", strings.ReplaceAll(left, ".", ",")),
		"quoted numbers":     one(`"bbox":["1","1","3.0","2"],"segmentation":[["1","1","4","1","4","3"]]`, "boxes a; 1.png a[20 25 80 75]"),
		"quoted words":       one(`"bbox":["1","1","wide","2"]`, "error"),
		"null":               one(`"bbox":[null,1,3,2]`, "error"),
		"CVAT's rotated box": one(`"bbox":[1.5,0.5,2,3],"segmentation":[],"attributes":{"rotation":90.0}`, "boxes a; 1.png a[20 25 80 75]"),
	})
}

func TestTables(t *testing.T) {
	const want = "boxes a; 1.png a[10 20 50 80]; 2.png"
	images := files{"1.png": photo(t, 100, 50), "2.png": photo(t, 100, 50)}
	table := func(text, want, says string) example {
		return example{files: images.with(files{"boxes.csv": text}), options: asBoxes, want: want, says: says}
	}
	check(t, map[string]example{
		"found by itself":  {files: images.with(files{"_annotations.csv": "filename,width,height,class,xmin,ymin,xmax,ymax\n1.png,100,50,a,10,10,50,40"}), want: want + " ?"},
		"an empty row":     table("Boxes\nimage_id;x1;y1;x2;y2;label\n1;10,0;10;50;40;a\n2;;;;;", want, "a table"),
		"makesense.ai":     table("label_name,bbox_x,bbox_y,bbox_width,bbox_height,image_name,image_width,image_height\na,20,20,80,60,1.png,200,100", want+" ?", "stretched"),
		"Open Images":      table("ImageID,LabelName,XMin,XMax,YMin,YMax,IsGroupOf\n1,a,0.1,0.5,0.2,0.8,0", want+" ?", ""),
		"centres":          table("file,class,x_center,y_center,width,height\n1.png,a,0.3,0.5,0.4,0.6", want+" ?", ""),
		"RetinaNet":        table("1.png,10,10,50,40,a\n2.png,,,,,", want, ""),
		"Vertex AI":        table("UNASSIGNED,gs://b/1.png,a,0.1,0.2,,,0.5,0.8,,\nUNASSIGNED,gs://b/2.png,,,,,,,,,", want, ""),
		"a list, no class": table(`image_id,bbox`+"\n"+`1,"[50, 10, 40, 30]"`, "boxes object; 1.png object[50 20 90 80]; 2.png ?", "of one class"),
		"unclear numbers":  table("file,class,x,y,w,h\n1.png,a,0.3,0.4,0.2,0.2", "error", "unclear what the numbers"),
		"a bad cell":       table("file,class,xmin,ymin,xmax,ymax\n1.png,a,10,ten,50,40", "error", `boxes.csv, line 2: "ten"`),
		"splits":           table("file,class,xmin,ymin,xmax,ymax,split\n1.png,a,10,10,50,40,train\n2.png,,,,,,val", "boxes a; train 1.png a[10 20 50 80]; val 2.png", ""),
		"predictions":      table("file,class,xmin,ymin,xmax,ymax,score\n1.png,a,10,10,50,40,0.9", "error", "its scores suggest predictions"),
		"another table": {
			files: images.with(files{"1.txt": left, "crops.csv": "x,y,w,h\n1,2,3,4"}), want: "boxes 0; 1.png 0[0 0 50 100]; 2.png ?", says: "not used: ",
		},
		"run lengths": table("ImageId,EncodedPixels\n1.png,1 3 10 5", "boxes ; 1.png ?; 2.png ?", "not read as annotations: "),
	})
}

func TestListedSplits(t *testing.T) {
	p := photo(t, 4, 2)
	const held = "boxes a; train 1.png " + leftBox + "; val 2.png " + leftBox
	const none = "boxes a; 1.png " + leftBox + "; 2.png " + leftBox
	in := func(first, second string, more files) files {
		return more.with(files{"images/" + first + ".png": p, "labels/" + first + ".txt": left, "images/" + second + ".png": p, "labels/" + second + ".txt": left})
	}
	yaml := func(train, val string) string {
		return "path: /elsewhere\ntrain: " + train + "\nval: " + val + "\ntest:\nnames: [a]"
	}
	check(t, map[string]example{
		"lists":            {files: in("1", "2", files{"data.yaml": yaml("a.txt", "b.txt"), "a.txt": "./images/1.png", "b.txt": "./images/2.png"}), want: held},
		"folders":          {files: in("x/1", "y/2", files{"data.yaml": yaml("../images/x", "[/content/set/images/y]")}), want: held},
		"within train":     {files: in("train/1", "train/2", files{"data.yaml": yaml("images/train", "b.txt"), "b.txt": "images/train/2.png"}), want: held},
		"the same":         {files: in("1", "2", files{"data.yaml": yaml("images", "images")}), want: none, says: "for validation too"},
		"not there":        {files: in("1", "2", files{"data.yaml": yaml("images", "../valid/images")}), want: none, says: "none of the images is there"},
		"Darknet":          {files: in("1", "2", files{"obj.names": "a", "obj.data": "classes = 1\nvalid = data/b.txt", "b.txt": "data/images/2.png"}), want: held},
		"a list's name":    {files: in("1", "2", files{"classes.txt": "a", "autosplit_val.txt": "./images/2.png"}), want: held},
		"folds":            {files: in("1", "2", files{"classes.txt": "a", "val1.txt": "1.png", "val2.txt": "2.png"}), want: none, says: "call it val.txt"},
		"a folder's name":  {files: in("coins_train/1", "coins_val/2", files{"classes.txt": "a"}), want: held},
		"for classes, too": {files: files{"a/1.png": p, "b/2.png": p, "b/3.png": p, "meta/test.txt": "b/3"}, want: " a,b; train 1.png ?; train 2.png ?; test 3.png ?"},
	})
}

func TestImplausible(t *testing.T) {
	p, m := photo(t, 40, 20), string(testfile.PNG(t, paint(image.NewGray, "0011/0011", 10, black, white)))
	counted, own, instances := files{}, files{}, files{}
	for i := range 10 {
		var labels string
		for k := range 2 + i%3 {
			labels += fmt.Sprint(k, left[1:])
		}
		counted[fmt.Sprint(i, ".png")], counted[fmt.Sprint(i, ".txt")], own[fmt.Sprint(i, "/a.png")] = p, labels, p
		instances[fmt.Sprint(i, ".png")], instances[fmt.Sprint(i, "_mask.png")] = p, grey(t, []string{"0120/0000", "0123/0000", "0123/4000"}[i%3], 0, 1, 2, 3, 4)
	}
	for says, f := range map[string]files{
		"look like masks of the others": {"scans/a1.png": p, "scans/a2.png": p, "drawn/b1.png": m, "drawn/b2.png": m},
		"no larger than a pixel":        {"1.png": photo(t, 5, 4), "a.json": coco(`"bbox":[0.1,0.1,0.5,0.5]`)},
		"reach beyond their images":     {"1.png": p, "1.txt": strings.Repeat("0 1.5 0.5 0.2 0.2\n", 3)},
		"others only numbers":           {"1.png": p, "1.txt": left, "2.png": p, "2.xml": voc(40, 20, "a", 1, 1, 9, 9, 0)},
		"classes 0, 1, 2, 3 seem":       counted,
		"classes 1, 2, 3, 4 seem":       instances,
		"a class of its own":            own,
	} {
		root := f.write(t)
		if got, said := read(t, root, source.Options{}); got != "error" || !strings.Contains(said, says) {
			t.Errorf("%s, and says %s; want %q", got, said, says)
		}
		if got, said := read(t, root, assuming("", "intended")); got == "error" {
			t.Errorf("%s: %s", says, said)
		}
	}
}

func TestClassWithoutShape(t *testing.T) {
	const boxed, says = "boxes a; 1.png " + leftBox + "; 2.png", "1 image is unlabelled for having a class without a box"
	images := files{"1.png": photo(t, 4, 2), "2.png": photo(t, 4, 2)}
	traps := func(category, annotation string) files {
		return images.with(files{"a.json": strings.NewReplacer(`"categories":[`, `"categories":[`+category, `"annotations":[`, `"annotations":[{`+annotation+`},`).
			Replace(export("a", "[0,0,2,2]", 1, "1.png", "2.png"))})
	}
	second := func(name, content string) files {
		return images.with(files{"1.xml": voc(4, 2, "a", 1, 1, 2, 2, 0), name: content})
	}
	tagged := func(label string) files {
		return images.with(files{"a.xml": `<annotations><version>1.1</version><image name="1.png"><box label="a" xtl="0" ytl="0" xbr="2" ybr="2"/></image>` +
			`<image name="2.png"><tag label="` + label + `"/></image></annotations>`})
	}
	table := func(class string) files {
		return images.with(files{"a.csv": "file,class,xmin,ymin,xmax,ymax\n1.png,a,0,0,2,2\n2.png," + class + ",,,,"})
	}
	check(t, map[string]example{
		"COCO":              {traps("", `"image_id":1,"category_id":1`), asBoxes, boxed + " ?", says},
		"COCO, zeros":       {traps("", `"image_id":1,"category_id":1,"bbox":[0,0,0,0]`), assuming("boxes", "empty"), boxed + " ?", says},
		"COCO, also boxed":  {traps("", `"image_id":0,"category_id":1`), asBoxes, boxed, ""},
		"COCO, never boxed": {traps(`{"id":0,"name":"fox"},`, `"image_id":1,"category_id":0`), asBoxes, boxed + " ?", `"fox"`},
		"COCO, empty":       {traps(`{"id":0,"name":"empty"},`, `"image_id":1,"category_id":0`), assuming("boxes", "unlabelled"), boxed, ""},
		"table":             {table("a"), asBoxes, boxed + " ?", says},
		"table, no finding": {table("No finding"), asBoxes, boxed, ""},
		"CVAT":              {tagged("a"), asBoxes, boxed + " ?", says},
		"CVAT, another tag": {tagged("night"), asBoxes, boxed, ""},
		"LabelMe, flag":     {second("2.json", `{"flags":{"a":true},"shapes":[],"imagePath":"2.png"}`), asBoxes, boxed + " ?", says},
		"LabelMe, line":     {second("2.json", `{"shapes":[{"label":"a","shape_type":"line"}],"imagePath":"2.png"}`), asBoxes, boxed + " ?", says},
	})
}
