package classname_test

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pupil/internal/data/classname"
)

func ExampleSplit() {
	names, described, _ := classname.Split([]string{"dog", " cat = tabby cat | kitten", "None_of_these"})
	fmt.Println(names, described, classname.MeansOther(names[2]))
	// Output: [dog cat None_of_these] cat=tabby cat|kitten true
}

func TestParseReadsString(t *testing.T) {
	for _, want := range []classname.Descriptions{{}, {"a, b": {`a 5" nail`, "x=y"}, "c": {"d"}}} {
		if got, err := classname.Parse(want.String()); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s becomes %s: %v", want, got, err)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	for list, want := range map[string]string{"cat=": "empty", "=cat": "empty", "cat=a||b": "empty", "cat=a,cat=b": "twice", "cat=small, grey": "no description"} {
		if _, err := classname.Parse(list); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", list, err)
		}
	}
}

func TestReadable(t *testing.T) {
	for list, want := range map[string]bool{"glass paper": true, "01_maine-coon 02_sphynx": true, "cat 3": false, "n02085620 dog": false, "ok ng": false, "cat other": false} {
		if classname.Readable(strings.Fields(list)) != want {
			t.Errorf("%s: want %t", list, want)
		}
	}
}

func TestSeparate(t *testing.T) {
	for typed, want := range map[string]string{
		"cat . dog .": "cat,dog", "a cat. a remote control.": "a cat,a remote control", "cat.dog": "cat,dog", "cat .": "cat", "cat; dog": "cat,dog",
		"cat|dog": "cat,dog", "cat\ndog\n": "cat,dog", "猫，狗": "猫,狗", "St. Bernard. pug.": "St. Bernard,pug", "cat=tabby|kitten . dog": "cat=tabby|kitten,dog",
		"E. coli": "", "0.5 litres": "", "Quercus sp.": "", "U.S. flag": "", "cat=a pet. small; furry": "", "a;b,c": "", ".": "",
	} {
		if got := strings.Join(classname.Separate(strings.Split(typed, ",")), ","); got != cmp.Or(want, typed) {
			t.Errorf("%q gives %q, want %q", typed, got, cmp.Or(want, typed))
		}
	}
}

func TestMeansStrangers(t *testing.T) {
	for name, want := range map[string]bool{
		"Unknown": true, "_unknown": true, "unknown_faces": true, "Strangers": true, "other people": true, "misc": true, "unknown_3": false, "mother": false, "": false,
	} {
		if classname.MeansStrangers(name) != want {
			t.Errorf("%q: want %v", name, want)
		}
	}
}
