package testcluster

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/teststore"
)

// Released are the commits of the releases that have specimens in testdata, the oldest first.
var Released = []string{
	"890fa1763eea3983013130b96aa671acd848fa3c",
	"b87f0068880a064b14627a025aa562c1683a0e32",
	"77ab16e6892efe2b65c5d94d3f3ea90e9c49c182",
	"5ac5353c79d5b9c8f56e1574cd12975221d671fd",
	"4115c1dccb47f138f23a60459bf703dfe4a28dd7",
	"0e08a69fff94750d92826f217119ff73a3705c21",
	"836ba2b7d723008988c12018829b21097504b9e4",
	"da100cdfdcab9a57b1adfc227fe33ec2f9bd1513",
	"9104786a38c3d94142162d486578a379e8c53001",
	"f6a1da32b53c37ac92cfbb920e64a01a5960542c",
}

// LastRelease is the commit of version.Release, from which the tests upgrade a cluster.
const LastRelease = "f6a1da32b53c37ac92cfbb920e64a01a5960542c"

// Previous returns the binaries of a commit, built from what is committed there. They stay in the cache.
func Previous(t testing.TB, name string) Binaries {
	t.Helper()
	commit, err := git("rev-parse", "--verify", "--quiet", name+"^{commit}")
	if err != nil {
		t.Fatalf("this clone does not have the commit %.12s, whose programs the test runs: get it with git fetch --unshallow, or from where the clone is from", name)
	}
	folder, err := teststore.Cached("pupil-"+commit[:12], []string{"pupil", "coordinator", "worker"}, func(into string) error {
		tree := t.TempDir()
		if _, err := git("archive", "-o", filepath.Join(tree, "tree.tar"), commit); err != nil {
			return fmt.Errorf("the tree of %s: %w", commit, err)
		}
		if out, err := exec.Command("tar", "-xf", filepath.Join(tree, "tree.tar"), "-C", tree).CombinedOutput(); err != nil {
			return fmt.Errorf("the tree of %s: %w\n%s", commit, err, out)
		}
		if err := buildFrom(tree, into, commit[:7]); err != nil {
			return err
		}
		return link(into)
	})
	if err != nil {
		t.Fatal(err)
	}
	return binariesIn(folder)
}

func git(args ...string) (string, error) {
	cmd := exec.Command("git", args...)
	cmd.Dir = Root()
	out, err := cmd.Output()
	return strings.TrimSpace(string(out)), err
}
