package project_test

import (
	"os"
	"strings"
	"testing"

	"pupil/coordinator/plan"
	"pupil/coordinator/run/project"
	"pupil/internal/tools/testfile"
)

func open(folder string) (*project.Project, error) {
	return project.Open(plan.Config{Pictures: "photos", Unlabelled: "many", Folder: folder}, nil)
}

func TestRefusals(t *testing.T) {
	t.Chdir(t.TempDir())
	files := []string{"photos/a/1.jpg", "foreign/job/notes.txt", "damaged/train.json", "lost/train.lock", "lost/run.json", "lost/job/job.yaml", "file"}
	for _, file := range files {
		testfile.Write(t, file, []byte("{"))
	}
	if err := os.Symlink("photos", "link"); err != nil {
		t.Fatal(err)
	}
	busy, err := open("busy")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	for folder, want := range map[string]string{
		"photos/new": "inside the image folder", "link/new/deep": "inside the image folder", "many/new": "inside the image folder",
		"foreign": "did not make", "busy": "another pupil train", "damaged": "unreadable", "lost": "--resume", "file": "choose a folder",
		"s3://bucket/new": "local folder", "": "empty",
	} {
		if _, err := open(folder); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", folder, err, want)
		}
	}
	for _, file := range files {
		testfile.Read(t, file)
	}
}

// TestUncommitted: a project without a committed job leaves nothing behind, also of a killed process.
func TestUncommitted(t *testing.T) {
	t.Chdir(t.TempDir())
	testfile.Write(t, "killed/train.lock", []byte{})
	testfile.Write(t, "killed/job/job.yaml", []byte{})
	for folder, gone := range map[string]string{"new": "new", "killed": "killed/job"} {
		p, err := open(folder)
		if err != nil || p.Made != nil {
			t.Fatal(p, err)
		}
		p.Close()
		if _, err := os.Stat(gone); err == nil {
			t.Errorf("%s is still there", gone)
		}
	}
}

// A folder of release 5ac5353 keeps its flags, its job and the name of its run on a cluster.
func TestFolderOfRelease(t *testing.T) {
	p, err := open(testfile.Copy(t, t.TempDir(), "../../../internal/tools/testcluster/testdata/released/5ac5353/more/remote"))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if len(p.Flags) != 6 || p.Made.Train != 18 || p.Made.HeldOut != 6 || !p.Started() {
		t.Errorf("the flags are %q, and the job is %+v", p.Flags, p.Made)
	}
	if name, err := p.Run("", nil); err != nil || name != "remote" {
		t.Errorf("the run is %q, error %v", name, err)
	}
}

// TestOtherResources: a run continues on other machines, but not as another job.
func TestOtherResources(t *testing.T) {
	t.Chdir(t.TempDir())
	start := func(flags ...string) error {
		p, err := project.Open(plan.Config{Pictures: "photos", Folder: "run"}, flags)
		if err != nil {
			return err
		}
		defer p.Close()
		if p.Made == nil {
			return p.Commit(&plan.Result{})
		}
		return p.Check(t.Context())
	}
	for _, flags := range [][]string{{"--cores=8", "--minutes=3"}, {"--minutes=3"}, {"--cores=1", "--memory=2GB", "--minutes=3", "--network=1Gbit"}} {
		if err := start(flags...); err != nil {
			t.Errorf("%v: %v", flags, err)
		}
	}
	if err := start("--cores=8", "--minutes=4"); err == nil {
		t.Error("the run continues with other minutes")
	}
}
