//go:build training

package testcluster_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan"
	"pupil/internal/base/subset"
	"pupil/internal/job/learned"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

const twoSteps = " --set steps=2"

// judge replaces the comparison in a run's summary.
func (u updater) judge(run, field, value string) {
	u.Helper()
	var summary map[string]any
	file := u.path(run + "/summary.json")
	testfile.JSON(u, testfile.Read(u, file), &summary)
	summary["comparison"] = map[string]string{field: value}
	testfile.Write(u, file, testfile.Marshal(u, summary))
}

func (u updater) link(name, target string) {
	u.Helper()
	os.Remove(u.path(name))
	if err := os.Symlink(target, u.path(name)); err != nil {
		u.Fatal(err)
	}
}

// continues checks where an update starts, where it goes and what it passes over.
func (u updater) continues(args, from, into string, passed ...plan.Passed) {
	u.Helper()
	s := u.do("update " + args + twoSteps)
	if c := s.Init.Update; c.From != from+"/student" || s.Folder != u.path(into) || !slices.Equal(c.PassedOver, passed) {
		u.Errorf("%s has continued %s into %s, and passed over %v", args, c.From, s.Folder, c.PassedOver)
	}
}

func TestUpdateChoosesItsStudent(t *testing.T) {
	t.Parallel()
	u := updater{t, clothes(t, 4)}
	for _, class := range []string{"0", "1", "2", "3", "4"} {
		u.move("few/test/"+class, "week"+class+"/"+class)
	}
	u.do("train few/train shop --teacher none" + tinyStudent + twoSteps)
	u.continues("shop week0", "shop", "shop-2")
	u.judge("shop-2", "verdict", "worse")
	second := plan.Passed{Folder: "shop-2", Rejected: true}
	u.continues("shop week1", "shop", "shop-3", second)
	u.judge("shop-3", "decision", "keep")
	u.continues("shop week0", "shop", "shop-2")
	u.continues("shop-2 week2 --exactly", "shop-2", "shop-4")
	u.judge("shop-4", "decision", "unknown")

	u.link("live", "shop/student")
	third, fourth := plan.Passed{Folder: "shop-3", Rejected: true}, plan.Passed{Folder: "shop-4"}
	for range 2 {
		u.continues("live week3", "shop", "shop-5", second, third, fourth)
	}
	u.judge("shop-5", "decision", "keep")
	u.move("shop-3", "deleted")
	u.continues("shop week4", "shop-4", "shop-6", plan.Passed{Folder: "shop-5", Rejected: true})

	u.move("shop", "disk/store")
	u.link("store", "disk/store")
	u.continues("store week0", "store", "store-2")
	u.judge("store-2", "decision", "ship")
	u.continues("store week1", "store-2", "store-3")
}

func TestUpdateWithNothingNew(t *testing.T) {
	t.Parallel()
	u := updater{t, clothes(t, 4)}
	u.do("train few/train shop --teacher none" + tinyStudent + twoSteps)
	testfile.Write(t, u.path("empty/0/.keep"), nil)
	testfile.Write(t, u.path("few/train/0/broken.png"), []byte("broken"))
	for _, args := range []string{"empty", "empty/0 next --minutes 1 --rename a=b", "--unlabelled empty", "few/train" + twoSteps} {
		if s := u.do("update shop " + args); !s.NothingNew || s.Folder != u.path("shop") || s.Student != u.path("shop/student") {
			t.Errorf("%s: %+v", args, s)
		}
	}
	expect(t, string(runIn(t, u.folder, testcluster.Build(t).Coordinator, "update shop few/train")), "Nothing is new: shop/student already has these 40 images")
	testfile.Write(t, u.path("raw/0/photo.cr2"), []byte("raw"))
	u.refuse("update shop raw", "not read as images")
	u.refuse("update shop missing", "missing")
	u.refuse("update shop empty --replace", "no images")
	for _, folder := range []string{"shop-2", "next"} {
		if _, err := os.Stat(u.path(folder)); err == nil {
			t.Errorf("%s was left behind", folder)
		}
	}
}

// reclassifies checks the classes of an update, and the pairs that its student remembers.
func (u updater) reclassifies(args, classes, pairs string) updated {
	u.Helper()
	s := u.do("update " + args + twoSteps)
	h, err := learned.Open(u.Context(), s.Student)
	if err != nil || strings.Join(s.Init.Classes, " ") != classes || strings.Join(h.Renamed, " ") != pairs {
		u.Errorf("%s gives the classes %v and the pairs %v, error %v", args, s.Init.Classes, h.Renamed, err)
	}
	return s
}

// share moves the first images of a folder into another.
func (u updater) share(from string, n int, to string) {
	u.Helper()
	for _, file := range filesIn(u.T, u.path(from))[:n] {
		u.move(from+"/"+file, to+"/"+file)
	}
}

func TestUpdateSplitsAndMerges(t *testing.T) {
	t.Parallel()
	u := updater{t, clothes(t, 50)}
	for class, name := range map[string]string{"1": "trousers", "7": "shoe", "8": "bag"} {
		u.move("few/train/"+class, "photos/"+name)
	}
	first := u.do("train photos shop --teacher none --min-recall bag=0.5" + tinyStudent + twoSteps)
	held := sumsOf(t, u.path("shop/job/test"))

	u.share("photos/shoe", 25, "split/left")
	u.share("photos/shoe", 25, "split/right")
	s := u.reclassifies("shop split a", "bag trousers left right", "shoe=left shoe=right")
	if now := sumsOf(t, u.path("a/job/test")); subset.Without(held, now) != nil || s.Comparison.Images != len(held) || s.Comparison.Known != nil {
		t.Errorf("of %d held-out images, %d are lost:%s", len(held), len(subset.Without(held, now)), s.Comparison.Text())
	}

	u.share("split/left", 10, "some/left")
	u.share("split/right", 10, "some/right")
	s = u.reclassifies("shop some b --reclassify shoe=left,shoe=right", "bag trousers left right", "shoe=left shoe=right")
	if s.Init.Update.Removed != 30 || s.Init.Train+s.Init.HeldOut != first.Init.Train+first.Init.HeldOut-30 {
		t.Errorf("%+v", s.Init.Update)
	}
	u.refuse("update shop some c --reclassify shoe=left,shoe=boot", "no image has that label")
	u.refuse("update shop photos c --reclassify bag=tote,bag=purse", "still have that label")
	u.refuse("update shop --reclassify bag=shoe,trousers=shoe", "nothing to tell apart")

	u.reclassifies("shop --reclassify bag=leather,shoe=leather", "leather trousers", "bag=leather shoe=leather")
	expect(t, string(testfile.Read(t, u.path("shop-2/job/job.yaml"))), "min_recall: leather=0.5")
	u.move("photos/trousers", "merged/bag")
	u.reclassifies("shop merged d", "bag shoe", "bag=bag trousers=bag")
}

func TestUpdateStopsAtSwappedLabels(t *testing.T) {
	t.Parallel()
	u := updater{t, clothes(t, 90)}
	u.share("few/train/1", 40, "photos/trousers")
	u.share("few/train/7", 40, "photos/shoe")
	u.do("train photos shop --teacher none" + tinyStudent)
	u.move("few/train/1", "week/shoe")
	u.move("few/train/7", "week/trousers")
	u.refuse("update shop week", `\d+ that it takes for "shoe" are labelled "trousers", \d+ that it takes for "trousers" are labelled "shoe"; .*--assume intended`)
	u.share("photos/shoe", 30, "again/trousers")
	u.share("photos/trousers", 30, "again/shoe")
	u.refuse("update shop again", `30 that were "shoe" are now "trousers", 30 that were "trousers" are now "shoe"`)
	u.continues("shop week --assume intended", "shop", "shop-2")
	u.move("week/shoe", "honest/trousers")
	u.move("week/trousers", "honest/shoe")
	u.continues("shop honest next", "shop", "next")
}
