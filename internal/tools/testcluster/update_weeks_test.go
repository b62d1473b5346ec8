//go:build training

package testcluster_test

import (
	"os"
	"slices"
	"testing"

	"pupil/coordinator/plan"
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
