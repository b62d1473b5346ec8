//go:build media

package source_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testvideo"
)

func TestClips(t *testing.T) {
	encode := func(options ...string) []byte {
		return testfile.Read(t, testvideo.Write(t, filepath.Join(t.TempDir(), "a.mov"), testvideo.Noise(1, 1), options...))
	}
	contents := map[string][]byte{
		".png": grey(t, 2, 0), ".mp4": encode(), ".avi": []byte("no video"), ".csv": []byte("file,label\n1.png,cat\n2.png,fox\na.mp4,fox\n"),
		".MOV": encode("-movflags", "use_metadata_tags", "-metadata", "com.apple.quicktime.content.identifier=1"),
	}
	for name, c := range map[string]struct{ files, place, task, want, says string }{
		"classes":      {files: "cat/1.png cat/1.mp4 fox/a.mp4", want: "cat/1.mp4@ cat/1.png fox/a.mp4@", says: "2 clips gave 2 frames"},
		"zip":          {files: "x/cat/a.mp4 x/fox/a.mp4", place: "all.zip", want: "cat/a.mp4@ fox/a.mp4@"},
		"mixed zip":    {files: "x/cat/1.png x/fox/a.mp4", place: "all.zip", want: "cat/1.png fox/a.mp4@"},
		"tar":          {files: "cat/a.mp4 fox/a.mp4", place: "all.tar", want: "cat/a.mp4@ fox/a.mp4@"},
		"alone":        {files: "a.mp4 b.mp4", place: "a.mp4", want: "a.mp4@"},
		"table":        {files: "1.png 2.png a.mp4 b.mp4 labels.csv", want: "cat/1.png fox/2.png fox/a.mp4@", says: "1 clip (b.mp4)"},
		"outnumbered":  {files: "1.png 2.png b.mp4 c.mp4 d.mp4 labels.csv", want: "cat/1.png fox/2.png", says: "3 clips"},
		"tags":         {files: "cat/a.mp4 fox/a.mp4", task: "tags", want: `cat/a.mp4@{"yes":["cat","fox"]}`},
		"strays":       {files: "cat/1.png fox/a.mp4 demo.mp4", want: "cat/1.png fox/a.mp4@", says: "(demo.mp4)"},
		"not a class":  {files: "cat/1.png fox/1.png videos/a.mp4", want: "cat/1.png fox/1.png", says: "(videos/a.mp4)"},
		"Live Photo":   {files: "1.png 1.MOV 2.MOV", want: "1.png 2.MOV@", says: "Live Photo"},
		"broken":       {files: "1.png a.avi", want: "1.png", says: "left out: a.avi"},
		"lacks ffmpeg": {files: "cat/1.png cat/a.mp4 fox/1.png", want: "cat/1.png fox/1.png", says: "install ffmpeg"},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			for file := range strings.FieldsSeq(c.files) {
				testfile.Write(t, filepath.Join(root, file), contents[filepath.Ext(file)])
			}
			if c.place != "" {
				archiveAll(t, root)
			}
			if name == "lacks ffmpeg" {
				t.Setenv("PATH", "")
			}
			parts, err := source.OpenParts(t.Context(), filepath.Join(root, c.place), source.Options{Task: c.task})
			if err != nil {
				t.Fatal(err)
			}
			s := parts[0]
			defer s.Close()
			names := imageNames(s, s.Images)
			for i, m := range s.Images {
				names[i] = strings.TrimSuffix(names[i], "00000.000s.jpg") + m.Target
				if _, err := augment.Decode(read(t, m), 3); err != nil {
					t.Error(err)
				}
			}
			said := strings.Join(slices.Concat(s.Notes, source.Unread(s.Others)), "\n")
			if got := strings.Join(names, " "); got != c.want || !strings.Contains(said, c.says) || len(s.Refused) > 0 {
				t.Errorf("got %s, want %s; refused: %v; the notes should say %q:\n%s", got, c.want, s.Refused, c.says, said)
			}
		})
	}
}

// archiveAll adds all.zip and all.tar to a folder, with its files.
func archiveAll(t *testing.T, root string) {
	var zipped, tarred bytes.Buffer
	z, w := zip.NewWriter(&zipped), tar.NewWriter(&tarred)
	if err := errors.Join(z.AddFS(os.DirFS(root)), z.Close(), w.AddFS(os.DirFS(root)), w.Close()); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(root, "all.zip"), zipped.Bytes())
	testfile.Write(t, filepath.Join(root, "all.tar"), tarred.Bytes())
}
