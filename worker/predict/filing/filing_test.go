package filing_test

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"pupil/augment/filetype"
	"pupil/internal/base/disk"
	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
	"pupil/worker/predict/filing"
	"pupil/worker/predict/sidecar"
)

// desk has the folders card and sorted. Files are given as "PATH=CONTENT ...".
type desk struct {
	*testing.T
	root string
	filing.Options
	move bool
}

func (d desk) at(name string) string { return filepath.Join(d.root, name) }

func (d desk) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func (d desk) write(folder, files string) {
	for file := range strings.FieldsSeq(files) {
		name, content, _ := strings.Cut(file, "=")
		testfile.Write(d, d.at(folder+"/"+name), []byte(content))
	}
}

func (d desk) has(folder, want string) {
	d.Helper()
	var files []string
	for _, name := range slices.DeleteFunc(testdisk.Files(d.at(folder)), filetype.Within) {
		files = append(files, name+"="+string(testfile.Read(d, d.at(folder+"/"+name))))
	}
	if got := strings.Join(files, " "); got != want {
		d.Fatalf("%s has\n%s, want\n%s", folder, got, want)
	}
}

// sort takes "IMAGE=FOLDER,FOLDER ...", and skips the images that are gone.
func (d desk) sort(answers string) (err error) {
	s, err := filing.Open(d.Context(), d.at("sorted"), new(sidecar.Index), d.Options)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	for answer := range strings.FieldsSeq(answers) {
		name, folders, _ := strings.Cut(answer, "=")
		if _, err := os.Stat(d.at("card/" + name)); err != nil {
			continue
		}
		if _, err := s.Add(d.Context(), d.at("card/"+name), strings.Split(folders, ",")); err != nil {
			return err
		}
	}
	if d.move {
		_, err = s.RemoveOriginals(d.Context(), func(int, int) {})
	}
	return err
}

func TestEqualNamesAndEqualImages(t *testing.T) {
	d := desk{T: t, root: t.TempDir()}
	const card = "1/x.jpg=a 1/y.jpg=a 2/X.CR2=r 2/X.CR2.xmp=s 2/X.JPG=b 2/X.mov=m 3/x.jpg=a"
	d.write("card", card)
	d.write("sorted", "cat/y.jpg.xmp=stray")
	for range 2 {
		d.must(d.sort("1/x.jpg=cat 1/y.jpg=cat 2/X.JPG=fox 2/X.mov=fox 3/x.jpg=cat"))
		d.has("sorted", "cat/x.jpg=a cat/y-2.jpg=a cat/y.jpg.xmp=stray fox/X-2.CR2=r fox/X-2.CR2.xmp=s fox/X-2.JPG=b fox/X-2.mov=m")
	}
	d.write("sorted", "fox/X-2.CR2.xmp=edited")
	d.has("card", card)
}

func TestCorrectionsOutlastOtherAnswers(t *testing.T) {
	d := desk{T: t, root: t.TempDir()}
	d.write("card", "a.jpg=a b.jpg=b b.xmp=s c.jpg=c d.jpg=d e.jpg=e")
	d.must(d.sort("a.jpg=cat b.jpg=cat c.jpg=cat,dog d.jpg=cat e.jpg=cat"))
	d.must(errors.Join(os.Rename(d.at("sorted/cat/a.jpg"), d.at("sorted/dog/rex.jpg")), os.Remove(d.at("sorted/cat/c.jpg")), os.Remove(d.at("sorted/cat/e.jpg"))))
	d.write("sorted", "cat/b.xmp=rated cat/d.jpg=cropped")
	const foxes = "a.jpg=fox b.jpg=fox c.jpg=fox d.jpg=fox e.jpg=fox"
	d.must(d.sort(foxes))
	d.has("sorted", "cat/b.jpg=b cat/b.xmp=rated cat/d.jpg=cropped dog/c.jpg=c dog/rex.jpg=a fox/e.jpg=e")
	d.Resort, d.move = true, true
	d.must(d.sort(foxes))
	d.has("sorted", "cat/d.jpg=cropped dog/c.jpg=c dog/rex.jpg=a fox/b.jpg=b fox/b.xmp=rated fox/e.jpg=e")
	d.has("card", "d.jpg=d")
}

func TestMoveKeepsWhatIsStillNeeded(t *testing.T) {
	d := desk{T: t, root: t.TempDir()}
	d.write("card", "a.jpg=a a.xmp=old b.jpg=b b.png=c b.xmp=shared")
	d.must(os.Symlink("b.jpg", d.at("card/link.jpg")))
	d.must(d.sort("a.jpg=cat"))
	d.write("card", "a.xmp=new")
	d.move = true
	d.must(d.sort("a.jpg=cat b.jpg=cat link.jpg=cat"))
	d.has("sorted", "cat/a.jpg=a cat/a.xmp=old cat/b.jpg=b cat/b.xmp=shared cat/link.jpg=b")
	d.must(os.Symlink("../card", d.at("sorted/fox")))
	if err := d.sort("b.png=fox"); err == nil {
		t.Error("sorted into a link to the card")
	}
	d.has("card", "a.jpg=a a.xmp=new b.png=c b.xmp=shared")
}

func TestLivePhotoStaysWhole(t *testing.T) {
	const live = "a.HEIC=a a.MOV=com.apple.quicktime.content.identifier"
	d := desk{T: t, root: t.TempDir(), move: true}
	d.write("card", live+" b.jpg=b b.mov=clip")
	d.must(d.sort("a.HEIC=cat b.jpg=cat"))
	d.has("sorted/cat", live+" b.jpg=b")
	d.has("card", "b.mov=clip")
}

func TestNameInAnOldEncoding(t *testing.T) {
	d := desk{T: t, root: t.TempDir(), Link: true, Resort: true}
	d.write("card", "a.jpg=a \xe9.jpg=a")
	d.must(errors.Join(d.sort("a.jpg=cat \xe9.jpg=cat"), d.sort("a.jpg=fox \xe9.jpg=fox")))
	d.has("sorted", "fox/a.jpg=a fox/\xe9.jpg=a")
}

func TestWithoutHardLinks(t *testing.T) {
	d, taken := desk{T: t, root: t.TempDir()}, time.Unix(1e9, 0)
	defer disk.Inject(d.root, func(op, _ string) error { return map[string]error{"link": syscall.EPERM}[op] })()
	d.write("card", "a.jpg=a")
	d.must(os.Chtimes(d.at("card/a.jpg"), taken, taken))
	d.must(d.sort("a.jpg=cat"))
	d.has("sorted", "cat/a.jpg=a")
	if info, _ := os.Stat(d.at("sorted/cat/a.jpg")); !info.ModTime().Equal(taken) {
		t.Errorf("the copy is from %v", info.ModTime())
	}
}

func TestInterruptedAnywhere(t *testing.T) {
	testdisk.Each(t, func(t *testing.T, x *testdisk.Trial) {
		d := desk{T: t, root: x.Folder, Resort: true}
		d.write("card", "1/x.jpg=aa 1/x.xmp=ss 2/x.jpg=bb 2/x.nef=rr 2/x.nef.xmp=tt")
		d.must(d.sort("1/x.jpg=owl"))
		d.move = true
		run := func() error { return d.sort("1/x.jpg=cat 2/x.jpg=cat,fox") }
		if x.Try(run) != nil {
			d.must(run())
		}
		d.has("card", "")
		d.has("sorted", "cat/x-2.jpg=bb cat/x-2.nef=rr cat/x-2.nef.xmp=tt cat/x.jpg=aa cat/x.xmp=ss fox/x-2.jpg=bb fox/x-2.nef=rr fox/x-2.nef.xmp=tt")
	})
}

func TestOneSorterAtATime(t *testing.T) {
	d := desk{T: t, root: t.TempDir()}
	s, err := filing.Open(t.Context(), d.at("sorted"), new(sidecar.Index), d.Options)
	d.must(err)
	if err := d.sort(""); err == nil || !strings.Contains(err.Error(), "another process") {
		t.Error(err)
	}
	d.must(s.Close())
}

func TestFolders(t *testing.T) {
	want := map[string]string{"red fox": "red fox", "猫": "猫", "../up": "_up", "..": "_", ".22": "22", "nul.x": "_nul.x", "a:b\n": "a_b_", "@eaDir": "_@eaDir"}
	if got := filing.Folders(slices.Collect(maps.Keys(want))); !maps.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	long, taken := strings.Repeat("猫", 100), map[string]bool{"_unsure": true}
	for label, folder := range filing.Folders([]string{"a", "A", "b/c", "b_c", "_Unsure", long + "1", long + "2"}) {
		if taken[strings.ToLower(folder)] || len(folder) > 255 {
			t.Errorf("%s gets %s", label, folder)
		}
		taken[strings.ToLower(folder)] = true
	}
}
