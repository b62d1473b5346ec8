//go:build training

package testcluster_test

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
)

// deal copies the images from one position to another of some classes of clothes into a folder. Each item is LABEL=CLASS.
func (u updater) deal(folder string, from, to int, items string) {
	for item := range strings.FieldsSeq(items) {
		label, class, _ := strings.Cut(item, "=")
		files, _ := filepath.Glob(u.path("few/train/" + label + "/*"))
		for _, file := range files[from:to] {
			testfile.Write(u, u.path(filepath.Join(folder, class, filepath.Base(file))), testfile.Read(u, file))
		}
	}
}

// pupil runs a command, and checks its exit code, what it says and where live then leads.
func (u updater) pupil(args string, code int, says, live string) {
	u.Helper()
	cmd := exec.CommandContext(u.Context(), testcluster.Build(u).Pupil(), strings.Fields(args)...)
	cmd.Dir = u.folder
	said, _ := cmd.CombinedOutput()
	now, _ := os.Readlink(u.path("live"))
	if expect(u.T, string(said), says); cmd.ProcessState.ExitCode() != code || now != live {
		u.Fatalf("%s: exit code %d, and live is %s; want %d and %s\n%s", args, cmd.ProcessState.ExitCode(), now, code, live, said)
	}
}

// TestSixWeeks runs the guide's weekly command while a server answers with the model in use.
func TestSixWeeks(t *testing.T) {
	t.Parallel()
	const whole, split = "0=top 1=trousers 8=bag 5=shoe 9=shoe", "0=top 1=trousers 8=bag 5=sandal 9=boot"
	u := updater{t, clothes(t, 100)}
	u.deal("test", 60, 100, whole)
	u.deal("first", 0, 8, whole)
	u.do("train first shop --teacher none" + tinyStudent)
	u.pupil("update shop first --gate test", 2, "run pupil ship shop live", "")
	u.pupil("ship shop live", 0, "live is now shop", "shop")
	url, stop := servedBy(t, testcluster.Build(t).Worker, u.path("live"))
	defer stop()
	serves := func(class string) {
		testlimit.Until(t, "a server with the class "+class, func() bool {
			response, err := http.Get(url + "/v1/info")
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			info, _ := io.ReadAll(response.Body)
			return strings.Contains(string(info), `"`+class+`"`)
		})
	}
	const weekly = " --gate test --set steps=200"
	const lenient = weekly + " --max-loss 15" // Tiny students from random weights differ by several points.

	u.deal("good", 8, 30, whole)
	u.pupil("update live good"+weekly, 0, "Ship shop-2", "shop-2")

	u.deal("swapped", 0, 60, "0=trousers 1=top")
	u.pupil("update live swapped"+weekly, 2, "--assume", "shop-2")
	u.pupil("update live swapped --assume intended"+weekly, 4, "Keep live", "shop-2")

	testfile.Write(t, u.path("empty/.keep"), nil)
	u.pupil("update live empty"+weekly, 0, "Nothing is new", "shop-2")

	u.deal("split", 0, 45, split)
	u.pupil("update live split"+lenient, 6, "no image is labelled boot, sandal", "shop-2")
	u.move("test", "old-test")
	u.deal("test", 60, 100, split)
	u.pupil("update live split"+lenient, 0, `(?s)shoe +[\d.]+% +[\d.]+%.*boot +- .*Ship shop-4`, "shop-4")
	serves("sandal")

	u.pupil("ship live.previous live", 0, "live is now shop-2", "shop-2")
	serves("shoe")
	u.pupil("update live split"+lenient, 4, "shipped and taken back", "shop-2")
	u.pupil("ship live.previous live", 0, "live is now shop-4", "shop-4")

	u.deal("more", 45, 60, split)
	u.pupil("update live more"+lenient, 0, "(?s)updating shop-4/student.*Ship shop-5", "shop-5")
}
