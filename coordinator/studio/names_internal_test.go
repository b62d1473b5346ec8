package studio

import (
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/studio/album"
	"pupil/internal/base/random"
)

func TestClassName(t *testing.T) {
	for typed, want := range map[string]string{
		" red rose ": "red rose", "<b>&\"'": "<b>&\"'", "either/or": "either∕or", `a\b`: "a∖b", "..": "․.", ".NET": "․NET", "a\x00\nb": "a  b",
		"Tu\u0308r": "T\u00fcr", "": "", "  ": "", "desktop.ini": "", strings.Repeat("x", 121): "",
	} {
		got, err := className(typed)
		if got != want || (err != nil) != (want == "") {
			t.Errorf("className(%q) = %q, %v; want %q", typed, got, err, want)
		}
	}
}

func TestPlan(t *testing.T) {
	all := func(paths ...string) []string { return paths }
	for name, c := range map[string]struct {
		paths []string
		class string
		want  []string // CLASS|NAME
	}{
		"a folder with classes":  {all("photos/rose/1.jpg", "photos/tulip/2.jpg", "photos/.DS_Store"), "", all("rose|1.jpg", "tulip|2.jpg", "|")},
		"one class":              {all("rose/1.jpg", "rose/2.jpg"), "", all("rose|1.jpg", "rose|2.jpg")},
		"folders in a class":     {all("photos/rose/garden/1.jpg", "photos/tulip/2.jpg"), "", all("rose|garden-1.jpg", "tulip|2.jpg")},
		"splits":                 {all("d/train/rose/1.jpg", "d/test/rose/1.jpg", "d/train/tulip/2.jpg"), "", all("rose|1.jpg", "rose|1.jpg", "tulip|2.jpg")},
		"classes and loose ones": {all("photos/1.jpg", "photos/rose/2.jpg", "photos/tulip/3.jpg"), "", all("|1.jpg", "rose|2.jpg", "tulip|3.jpg")},
		"into a class":           {all("x/y/1.jpg", "2.jpg"), "rose", all("rose|x-y-1.jpg", "rose|2.jpg")},
	} {
		planned, err := Plan(c.paths, c.class)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, p := range planned {
			got = append(got, p.Class+"|"+p.Name)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
	t.Setenv("PATH", "") // no program reads HEIC
	planned, err := Plan(all("a/x.heic", "a/notes.txt", "all.zip", "mine.tm", "a/IMG_1"), "")
	if err != nil || !strings.Contains(planned[0].Refused, "JPEG") || planned[1].Refused == "" || !planned[2].Archive || !planned[3].Archive || planned[4].Name == "" {
		t.Errorf("%+v, %v", planned, err)
	}
}

// TestAnyName: whatever somebody's names are, what is made of them stays one file in a class, and is made of itself again.
func TestAnyName(t *testing.T) {
	r := random.New(random.PurposeTest, 27, 0)
	signs := []rune("ab/\\.. -_\x00\n<>:\"|?*äß\u0308\u202e.jpg")
	for range 20000 {
		var b strings.Builder
		for range r.IntN(12) {
			b.WriteRune(signs[r.IntN(len(signs))])
		}
		typed := b.String()
		if class, err := className(typed); err == nil {
			if again, err := className(class); err != nil || again != class {
				t.Fatalf("%q gives the class %q, and that %q, %v", typed, class, again, err)
			}
			if _, err := (&Project{}).folder(class); err != nil {
				t.Fatalf("%q: %v", typed, err)
			}
		}
		name := imageName(typed)
		if imageName(name) != name {
			t.Fatalf("%q gives the name %q, and that %q", typed, name, imageName(name))
		}
		if _, err := (&Project{}).file(album.Path{Class: "a", Name: name}); err != nil {
			t.Fatalf("%q: %v", typed, err)
		}
	}
}

func TestSortNatural(t *testing.T) {
	names := []string{"b10.jpg", "b9.jpg", "a.jpg", "b009.jpg", "b", "10", "2"}
	slices.SortFunc(names, album.Natural)
	if want := []string{"2", "10", "a.jpg", "b", "b9.jpg", "b009.jpg", "b10.jpg"}; !slices.Equal(names, want) {
		t.Errorf("%q, want %q", names, want)
	}
}

func TestHasLabels(t *testing.T) {
	for paths, want := range map[string]bool{
		"set/images/a.jpg set/labels/a.txt":          true,
		"set/a.jpg set/_annotations.coco.json":       true,
		"set/images/a.jpg set/masks/a.png":           true,
		"set/a.jpg set/ages.csv":                     true,
		"set/cats/a.jpg set/notes.txt":               false,
		"set/a.jpg set/a.jpg.json":                   false,
		"set/a.jpg set/__MACOSX/._labels.csv":        false,
		"set/labels.csv":                             false,
		"set/with-mask/a.jpg set/without-mask/b.jpg": false,
	} {
		if hasLabels(strings.Fields(paths)) != want {
			t.Errorf("%s: not %v", paths, want)
		}
	}
}
