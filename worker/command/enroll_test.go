package command

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
)

// photograph shows some persons side by side, the first one largest.
func photograph(t *testing.T, look int, persons ...int) []byte {
	faces := []testface.Face{{Person: persons[0], Look: look, Cell: 16}}
	for i, person := range persons[1:] {
		faces = append(faces, testface.Face{Person: person, Look: look, X: 136 + 72*i, Cell: 8})
	}
	return testface.PNG(t, testface.Draw(128+72*(len(persons)-1), 120, faces...))
}

// output is all that a command prints, which must succeed.
func output(t *testing.T, cmd *cobra.Command, args ...string) string {
	t.Helper()
	text, messages, err := perform(cmd, nil, args...)
	succeeds(t, err)
	return messages + text
}

// household is a working directory with the portraits in people/, and their gallery.
type household struct {
	*testing.T
	model, gallery string
}

func newHousehold(t *testing.T) household {
	h := household{t, testface.Model(t, true), filepath.Join(t.TempDir(), "people.gallery")}
	t.Chdir(t.TempDir())
	h.move(portraits(t, nil), "people")
	finder := testface.Finder(t)
	h.enroll("people", "--face-finder", finder)
	h.remove(finder) // the gallery has its own now
	return h
}

func (h household) enroll(args ...string) string {
	return output(h.T, enrollCommand(), append([]string{h.model, "--gallery", h.gallery}, args...)...)
}

func (h household) put(file string, data []byte) {
	succeeds(h.T, os.MkdirAll(filepath.Dir(file), 0o755))
	testfile.Write(h, file, data)
}

func (h household) move(from, to string) {
	succeeds(h.T, os.MkdirAll(filepath.Dir(to), 0o755))
	succeeds(h.T, os.Rename(from, to))
}

func (h household) remove(file string) { succeeds(h.T, os.RemoveAll(file)) }

// members are the gallery's identities with their counts.
func (h household) members() string {
	return strings.Join(strings.Fields(output(h.T, galleryCommand(), h.gallery))[2:], " ")
}

func TestGalleryThatNamesNobody(t *testing.T) {
	model, finder, people := testface.Model(t, true), "--face-finder="+testface.Finder(t), portraits(t, nil)
	file := filepath.Join(t.TempDir(), "g")
	output(t, enrollCommand(), model, filepath.Join(people, "anna", "0.png"), "--gallery", file, finder)
	hasAll(t, fmt.Sprint(fails(identifyCommand(), model, people, "--gallery", file)), "a second photograph")
	pair := album(t, map[string][]byte{"dora/0.png": photograph(t, 5, 0, 3)})
	hasAll(t, output(t, enrollCommand(), model, pair, "--gallery", file), "as dora, at 136,")
	if text := output(t, enrollCommand(), model, people, "--gallery", file); strings.Contains(text, "warning") {
		t.Error(text)
	}
	config := filepath.Join(model, "config.json")
	testfile.Write(t, config, bytes.Replace(read(t, config), []byte("0.5"), []byte("127.5"), 3))
	for _, cmd := range []*cobra.Command{enrollCommand(), identifyCommand()} {
		hasAll(t, output(t, cmd, model, people, "--gallery", file+"2", finder), "All faces look almost the same", `"normalize"`)
	}
}
