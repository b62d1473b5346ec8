package pairing_test

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/pairing"
)

// describe lists the image of each label, or why it has none.
func describe(images []string, found []int) string {
	var words []string
	for _, i := range found {
		word, refused := map[int]string{pairing.Missing: "missing", pairing.Several: "several", pairing.Elsewhere: "elsewhere"}[i]
		if !refused {
			word = images[i]
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

func TestFiles(t *testing.T) {
	for name, tt := range map[string]struct{ images, labels, want string }{
		"numbered folders": {
			"images/set1_train/2.jpg images/set2_train/1.jpg", "labels/set1_train/1.txt labels/set1_train/2.txt", "elsewhere images/set1_train/2.jpg",
		},
		"a whole folder is missing":    {"images/south/1.jpg", "labels/north/1.txt", "elsewhere"},
		"the same without role words":  {"south/1.jpg west/2.jpg", "south/1.txt north/2.txt", "south/1.jpg elsewhere"},
		"years":                        {"train2017/1.jpg", "train2014/1.txt", "elsewhere"},
		"splits":                       {"train/1.jpg valid/2.jpg", "labels/val/1.txt labels/val/2.txt", "elsewhere valid/2.jpg"},
		"a split spelled otherwise":    {"train/a/1.jpg valid/a/1.jpg", "gt/train/a/1.png gt/val/a/1.png", "train/a/1.jpg valid/a/1.jpg"},
		"one folder for a tree":        {"0.jpg a/1.jpg b/2.jpg a/3.jpg b/3.jpg", "0.txt 1.txt 2.txt 3.txt", "0.jpg a/1.jpg b/2.jpg several"},
		"a tree for one folder":        {"images/1.jpg images/2.jpg", "labels/a/1.txt labels/b/2.txt", "images/1.jpg images/2.jpg"},
		"a tree that is numbered anew": {"1.jpg 2.jpg", "a/1.txt a/2.txt b/1.txt", "elsewhere elsewhere elsewhere"},
		"folders of any name":          {"x/pics/1.jpg y/pics/1.jpg", "x/out/1.txt y/out/1.txt", "x/pics/1.jpg y/pics/1.jpg"},
		"the root's own name":          {"1.jpg 2.jpg", "north/1.txt south/1.txt south/2.txt", "1.jpg elsewhere elsewhere"},
		"endings":                      {"1.jpg 1.png", "1.txt 1.png.txt", "several 1.png"},
		"case":                         {"a/X.jpg a/x.jpg A/x.jpg b/Y.JPG", "a/X.txt a/x.txt A/x.txt B/y.txt", "a/X.jpg a/x.jpg A/x.jpg b/Y.JPG"},
		"words in names":               {"1_sat.jpg img_2.png 3.jpg", "1_mask.png mask_2.png 3_L.png 3_l.txt", "1_sat.jpg img_2.png 3.jpg missing"},
		"nnU-Net":                      {"imagesTr/a_0000.png imagesTs/a_0000.png", "labelsTr/a.png", "imagesTr/a_0000.png"},
		"Cityscapes":                   {"leftImg8bit/val/x/x_1_leftImg8bit.png", "gtFine/val/x/x_1_gtFine_labelIds.png", "leftImg8bit/val/x/x_1_leftImg8bit.png"},
	} {
		images := strings.Fields(tt.images)
		root := map[bool]string{true: "/data/north/images"}[name == "the root's own name"]
		if got := describe(images, pairing.New(root, images).PairFiles(strings.Fields(tt.labels))); got != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
	}
}

func TestEntries(t *testing.T) {
	type labels = []pairing.Label
	for name, tt := range map[string]struct {
		images string
		labels labels
		want   string
	}{
		"the whole path first": {"1.jpg a/1.jpg", labels{{Path: "1.jpg"}, {Path: "a/1.jpg"}}, "1.jpg a/1.jpg"},
		"a missing image":      {"a/2.jpg b/1.jpg", labels{{Path: "a/1.jpg"}}, "elsewhere"},
		"another machine":      {"a/1.jpg b/1.jpg b/2.jpg", labels{{Path: "/home/x/a/1.jpg"}, {Path: "/home/x/a/2.jpg"}}, "a/1.jpg elsewhere"},
		"folders where needed": {"a/1.jpg b/1.jpg b/2.jpg", labels{{Path: "b/1.jpg"}, {Path: "2.jpg"}, {Path: "1.jpg"}}, "b/1.jpg b/2.jpg several"},
		"a row for each tag":   {"a/1.jpg", labels{{Path: "1"}, {Path: "1.jpg"}}, "a/1.jpg a/1.jpg"},
		"an export's folder":   {"a/2.jpg b/1.jpg", labels{{Path: "1.jpg", Near: "a/annotations"}, {Path: "b/1.jpg", Near: "a"}}, "elsewhere b/1.jpg"},
		"splits that recur":    {"train/1.jpg train/2.jpg val/1.jpg", labels{{Path: "1.jpg", Split: "val"}, {Path: "2.jpg", Split: "val"}}, "val/1.jpg elsewhere"},
		"splits made anew":     {"train/1.jpg val/2.jpg", labels{{Path: "1.jpg", Split: "val"}}, "train/1.jpg"},
	} {
		images := strings.Fields(tt.images)
		if got := describe(images, pairing.New("", images).Pair(slices.Values(tt.labels))); got != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
	}
}

// tree draws photographs, without endings, in folders that are each numbered from 1.
func tree(r *random.Stream) (photos []string) {
	names := strings.Fields("train val test set1_train set2_train train2014 train2017 day1 day2 north south cat Dog 1 2")
	for depth, n := 1+r.IntN(3), 1+r.IntN(6); n > 0; n-- {
		folder := ""
		for range depth {
			folder = path.Join(folder, names[r.IntN(len(names))])
		}
		for i := range 1 + r.IntN(8) {
			photos = append(photos, fmt.Sprintf("%s/%d", folder, i+1))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(photos)))
}

// TestNoImageGetsAnothersLabel drops images and labels of random trees, in all usual layouts. Each label must get its own image if that is left, and
// otherwise none. One pair is always kept, as without any the two trees may be the same folder under two names.
func TestNoImageGetsAnothersLabel(t *testing.T) {
	file := func(form string) func(string) pairing.Label {
		return func(photo string) pairing.Label {
			return pairing.Label{Path: strings.NewReplacer("DIR", path.Dir(photo), "NAME", path.Base(photo)).Replace(form), File: true}
		}
	}
	layouts := []struct {
		image string
		label func(photo string) pairing.Label
	}{
		{"images/DIR/NAME.jpg", file("labels/DIR/NAME.txt")},
		{"DIR/images/NAME.jpg", file("DIR/labels/NAME.txt")},
		{"DIR/NAME.jpg", file("DIR/NAME.jpg.json")},
		{"JPEGImages/DIR/NAME.jpg", file("masks/DIR/NAME_mask.png")},
		{"DIR/NAME.jpg", func(photo string) pairing.Label { return pairing.Label{Path: photo + ".jpg"} }},
		{"DIR/images/NAME.jpg", func(photo string) pairing.Label {
			return pairing.Label{Path: path.Base(photo) + ".jpg", Near: path.Dir(photo) + "/annotations"}
		}},
	}
	r := random.New(random.PurposeTest)
	for trial := range 1500 {
		photos, layout := tree(r), layouts[trial%len(layouts)]
		var images, owners []string
		var labels []pairing.Label
		kept, loss := r.IntN(len(photos)), 0.8*r.Float64()
		for i, photo := range photos {
			image := file(layout.image)(photo).Path
			if i == kept || r.Float64() > loss {
				images = append(images, image)
			}
			if i == kept || r.Float64() > loss {
				labels, owners = append(labels, layout.label(photo)), append(owners, image)
			}
		}
		for k, got := range pairing.New("", images).Pair(slices.Values(labels)) {
			if max(got, -1) != slices.Index(images, owners[k]) {
				t.Fatalf("trial %d: %v gets %s\nimages %q\nlabels %v", trial, labels[k], describe(images, []int{got}), images, labels)
			}
		}
	}
}

// TestNamesReadBack writes labels for random trees, and reads them as a folder of their own.
func TestNamesReadBack(t *testing.T) {
	r := random.New(random.PurposeTest)
	for trial := range 500 {
		var images []string
		for i, photo := range tree(r) {
			if trial%2 == 0 {
				photo = fmt.Sprintf("%s-%d", photo, i) // so that the names differ
			}
			elements := strings.Split(photo, "/")
			photo = path.Join(elements[r.IntN(len(elements)):]...)
			images = append(images, photo+[]string{".jpg", ".png"}[r.IntN(2)])
		}
		images = slices.Compact(slices.Sorted(slices.Values(images)))
		files := pairing.Names(images, func(name string) bool { return name == "3" })
		for i := range files {
			if files[i] += ".txt"; path.Base(files[i]) == "3.txt" || trial%2 == 0 && strings.Contains(files[i], "/") {
				t.Fatalf("trial %d: the label of %s is %s", trial, images[i], files[i])
			}
		}
		if got := describe(images, pairing.New("", images).PairFiles(files)); got != strings.Join(images, " ") {
			t.Fatalf("trial %d: %q\n go to %s\nnot to %q", trial, files, got, images)
		}
	}
}

func BenchmarkPair(b *testing.B) {
	for _, folders := range []int{10, 100_000} {
		var images, labels []string
		for i := range 200_000 {
			photo := fmt.Sprintf("patient%d/%d", i%folders, i/folders)
			images, labels = append(images, "images/"+photo+".jpg"), append(labels, "labels/"+photo+".txt")
		}
		b.Run(fmt.Sprint("images=200000/folders=", folders), func(b *testing.B) {
			for b.Loop() {
				pairing.New("", images).PairFiles(labels)
			}
		})
	}
}
