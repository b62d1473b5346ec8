package lint_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

// failures are the rows of the table "When something fails" in docs/guarantees.md, with the tests that make each happen. A test of a table
// of scripts is named with its script.
var failures = map[string][]string{
	"A worker dies.": {"internal/tools/testcluster TestKilledWorker", "worker/train TestDeathInEachPhase"},
	"A worker dies during packing or feature extraction.": {"internal/tools/testcluster TestLookChaos", "internal/tools/testcluster TestChaosAroundTraining", "coordinator/cluster TestScripts/look"},
	"A worker dies during a cluster's evaluation.":        {"internal/tools/testcluster TestChaosAroundTraining"},
	"A worker dies with `wire: int16`.":                   {"worker/train TestAnySequence"},
	"A worker freezes or is cut off.":                     {"coordinator/control TestSilentWorker", "internal/tools/testcluster TestPartitions"},
	"A worker cannot be reached by others.":               {"coordinator/control TestUnreachableNewcomer", "coordinator/control TestLinkFailsOneWay"},
	"A worker slows the run down.":                        {"coordinator/control TestStraggler", "coordinator/control TestTrial", "coordinator/control TestNewcomerThatHangs"},
	"A worker keeps coming and going.":                    {"coordinator/cluster TestScripts/aside"},
	"A worker has too little memory.":                     {"coordinator/cluster TestScripts/memory", "coordinator/cluster TestScripts/deaths", "internal/tools/testcluster TestMemoryIsAsInspected"},
	"A worker cannot start a run.":                        {"coordinator/cluster TestScripts/unfit", "coordinator/control TestLeftOut"},
	"Too few workers remain.":                             {"coordinator/control TestBrokers", "coordinator/control TestWhyIdle"},
	"A bit flips in weights or optimiser state.":          {"worker/train TestFlippedBit"},
	"Workers lose contact.":                               {"coordinator/cluster TestScripts/interrupted", "internal/tools/testcluster TestPartitions"},
	"Messages are lost or damaged.":                       {"allreduce TestFaults"},
	"A coordinator dies or is cut off.":                   {"coordinator/serve TestLeaders", "coordinator/raftlog TestPartition", "coordinator/raftlog TestSilent"},
	"Most coordinators are down.":                         {"internal/tools/testcluster TestCoordinatorsGone"},
	"A coordinator's folder is lost.":                     {"coordinator/raftlog TestLostFolder"},
	"A coordinator's snapshot is damaged.":                {"coordinator/raftlog TestDamagedSnapshot"},
	"A coordinator's disk is full.":                       {"coordinator/raftlog TestFullDisk"},
	"Most coordinators' folders are lost.":                {"coordinator/raftlog TestRecover"},
	"A separate broker is down.":                          {"coordinator/control TestBrokerRestart"},
	"Everything loses power.":                             {"coordinator/raftlog TestTornRecord", "storage/checkpoint TestRandomCrashes"},
	"A run on one machine is interrupted.":                {"internal/tools/testcluster TestResumeGivesTheSameWeights"},
	"The storage does not answer.":                        {"worker/internal/observe TestOutage", "coordinator/control TestPulse", "coordinator/serve TestOutage"},
	"The storage rejects writes.":                         {"worker/carry TestTooManyUnsavedSteps", "worker/carry TestStoreFailsForAWhile", "worker/carry TestRetryOnAFullDisk"},
	"A second cluster starts on the storage.":             {"coordinator/serve TestSecondClusterIsRefused", "coordinator/internal/owner TestSuccession"},
	"A run cannot save at a hand-over.":                   {"coordinator/cluster TestBlockedRunLetsGo"},
	"A cluster's student is damaged.":                     {"coordinator/serve TestDamagedStudentIsWrittenAgain"},
	"A checkpoint is damaged.":                            {"storage/checkpoint TestLatestFallsBack", "coordinator/cluster TestNotices"},
	"An image or shard is damaged.":                       {"worker/feed TestBrokenImageIsAnError", "worker/feed TestBrokenImagesAreReplaced", "worker/feed TestDamagedShardIsAnError"},
	"A value is not finite.":                              {"worker/train TestGradientNotFinite"},
	"The student merges its classes.":                     {"worker/train TestCollapse"},
}

// TestFailuresAreTested: each row of that table has a test, and each of these is there.
func TestFailuresAreTested(t *testing.T) {
	const root = "../../.."
	page := testfile.Read(t, filepath.Join(root, "docs", "guarantees.md"))
	_, section, _ := strings.Cut(string(page), "\n## When something fails\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := regexp.MustCompile(`(?m)^\| \*\*(.+?)\*\*`).FindAllStringSubmatch(section, -1)
	if lines := strings.Count(section, "\n| ") - 2; len(rows) != lines { // without the head
		t.Errorf("%d of %d rows begin with what happens, in bold", len(rows), lines)
	}
	there := map[string]bool{}
	for _, r := range rows {
		if there[r[1]] = true; len(failures[r[1]]) == 0 {
			t.Errorf("docs/guarantees.md has the row %q, for which no test is named here", r[1])
		}
	}
	for row, tests := range failures {
		if !there[row] {
			t.Errorf("docs/guarantees.md has no row %q any more", row)
		}
		for _, test := range tests {
			if !declared(t, root, test) {
				t.Errorf("row %q: there is no %s", row, test)
			}
		}
	}
}

// declared says whether a package has a test, named "package Test" or "package Test/script".
func declared(t *testing.T, root, test string) bool {
	t.Helper()
	folder, name, _ := strings.Cut(test, " ")
	name, script, scripted := strings.Cut(name, "/")
	if scripted {
		if _, err := os.Stat(filepath.Join(root, folder, "testdata", script+".txt")); err != nil {
			return false
		}
	}
	files, err := filepath.Glob(filepath.Join(root, folder, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		text := testfile.Read(t, file)
		if strings.Contains(string(text), "\nfunc "+name+"(t *testing.T)") {
			return true
		}
	}
	return false
}
