//go:build partitions

package testcluster_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pupil/internal/base/sleep"
	"pupil/internal/data/dataset"
	"pupil/internal/evaluate"
	"pupil/internal/ops/netns"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
	"pupil/internal/tools/teststore"
	"pupil/internal/zoo/stock"
)

// machine has a network namespace, and a mount namespace in which its own folder hides those of the others.
type machine struct {
	*netns.Host
	folder      string
	environment []string
	running     map[string]func() // kills what start has started, by its command
}

func (m *machine) command(t *testing.T, line string) *exec.Cmd {
	home := filepath.Dir(m.folder)
	argv := m.Command([]string{"unshare", "--mount", "--uts", "sh", "-c", `hostname "${0##*/}" && mount --bind "$0/../hosts" /etc/hosts && mount --bind "$0" "$HOME" && cd && exec ` + line, m.folder})
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Env = append(slices.Clone(m.environment), "PUPIL_S3_CREDENTIALS=env", "HOME="+home, "HF_HUB_OFFLINE=1", "PATH="+filepath.Dir(testcluster.Build(t).Worker)+":"+os.Getenv("PATH"))
	if strings.HasPrefix(line, "coordinator serve") { // nobody else has them
		cmd.Env = append(cmd.Env, teststore.Environment()...)
	}
	return cmd
}

func (m *machine) run(t *testing.T, line string) string {
	t.Helper()
	var out bytes.Buffer
	cmd := m.command(t, line)
	cmd.Stdout, cmd.Stderr = &out, &out
	err := cmd.Start()
	if err == nil {
		limit := time.AfterFunc(3*time.Minute, func() { _ = cmd.Process.Kill() }) // train waits for ever for workers that have died
		err = cmd.Wait()
		limit.Stop()
	}
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, &out)
	}
	return out.String()
}

// start runs a command until the test ends, or it is killed.
func (m *machine) start(t *testing.T, line string) {
	var said bytes.Buffer
	cmd := m.command(t, line)
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	kill := sync.OnceFunc(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	m.running[line] = kill
	t.Cleanup(func() {
		if kill(); t.Failed() {
			t.Logf("%s$ %.40s:\n%s", filepath.Base(m.folder), line, &said)
		}
	})
}

// kill ends the commands that start with a text, and returns them.
func (m *machine) kill(prefix string) (lines []string) {
	for line, kill := range m.running {
		if strings.HasPrefix(line, prefix) {
			kill()
			lines = append(lines, line)
		}
	}
	return lines
}

// guide follows the commands of a page.
type guide struct {
	machines map[string]*machine
	changes  map[string]string // from what the page says to what is typed
}

func (g guide) follow(t *testing.T, page string) {
	for _, found := range regexp.MustCompile("(?m)^(\\w+)\\$ (.*)\n((?:[^`$\n]+\n)*)").FindAllStringSubmatch(page, -1) {
		m, line := g.machines[found[1]], found[2]
		for from, to := range g.changes {
			line = strings.ReplaceAll(line, from, to)
		}
		if line, background := strings.CutSuffix(line, " &"); background {
			m.start(t, line)
			if strings.HasPrefix(line, "worker") {
				g.admin().await(t, "coordinator status --json", `"host": "`+found[1]+`"`, 1)
			} else {
				m.await(t, "coordinator members list", found[1]+".lan:7071", 1)
			}
			continue
		}
		out := m.run(t, line)
		if err := (step{line + "\n", found[3]}).check(out); err != nil {
			t.Error(err)
		}
		for name, pattern := range map[string]string{"INVITATION": `--invite (\S+)`, "RUN": `submitted as ([\w.-]+)`} {
			if value := regexp.MustCompile(pattern).FindStringSubmatch(out); value != nil {
				g.changes[name] = value[1]
			}
		}
	}
}

// admin is a machine with the cluster's token: the second coordinator, once there is one.
func (g guide) admin() *machine {
	if _, err := os.Stat(filepath.Join(g.machines["b"].folder, "cluster")); err == nil {
		return g.machines["b"]
	}
	return g.machines["a"]
}

// await repeats a command until it succeeds with some text so many times.
func (m *machine) await(t *testing.T, line, text string, times int) {
	for limit := testlimit.For(t, line); ; {
		out, err := m.command(t, line).CombinedOutput()
		if err == nil && bytes.Count(out, []byte(text)) >= times {
			return
		}
		if err := sleep.For(limit, time.Second/10); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
}

// TestClusterGuide follows docs/cluster.md on machines that share nothing, with the real models. Only a has them.
func TestClusterGuide(t *testing.T) {
	download(t, stock.DINOv2, stock.Students[0])
	network, err := netns.Open("guide")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(network.Close)
	homes, machines := t.TempDir(), map[string]*machine{}
	hosts := "127.0.0.1 localhost\n"
	for _, name := range []string{"a", "b", "c", "d", "laptop", "store"} {
		m := &machine{folder: filepath.Join(homes, name), running: map[string]func(){}}
		if m.Host, err = network.Host(); err != nil {
			t.Fatal(err)
		}
		testfile.Write(t, filepath.Join(m.folder, ".profile"), nil)
		machines[name], hosts = m, hosts+m.Address+" "+name+".lan\n"
	}
	testfile.Write(t, filepath.Join(homes, "hosts"), []byte(hosts))
	store := machines["store"]
	store.run(t, "mkdir -p buckets/bucket")
	store.start(t, strings.Join(teststore.VersityCommand(t, ":9000", "buckets"), " "))
	a := machines["a"]
	home, _ := os.UserHomeDir()
	a.environment = []string{"HF_HOME=" + filepath.Join(home, ".cache", "huggingface")}
	a.environment = append(a.environment, slices.DeleteFunc(slices.Clone(withHub), func(v string) bool { return !strings.HasPrefix(v, "HF_") })...)
	writeImages(t, a.folder)

	const shorter = " --set steps=12 --set lanes=2"
	g := guide{machines, map[string]string{
		"--minutes 2":      "--minutes 10 --network 10Gbit --teacher hf://" + stock.DINOv2.Name + shorter,
		"s3://bucket/runs": "s3://bucket/runs?endpoint=http://store.lan:9000",
	}}
	page := string(testfile.Read(t, filepath.Join(testcluster.Root(), "docs/cluster.md")))
	page = strings.NewReplacer("21.3 MB", "0.1~0.2 MB", "94.0% right", "80~100% right").Replace(page) // as in figures
	growth, loss, found := strings.Cut(page, "## Lose one")
	if !found {
		t.Fatal("the page no longer says where a is lost")
	}
	g.follow(t, growth)
	if err := os.RemoveAll(filepath.Join(a.folder, "cluster", "runs")); err != nil { // as the move says that one may
		t.Fatal(err)
	}

	var there, fetched, here evaluate.Summary
	a.run(t, "coordinator run cats/job/job.yaml --storage alone"+shorter)
	testfile.JSON(t, testfile.Read(t, filepath.Join(a.folder, "cats/summary.json")), &there)
	testfile.JSON(t, testfile.Read(t, filepath.Join(machines["laptop"].folder, "cats/summary.json")), &fetched)
	testfile.JSON(t, testfile.Read(t, filepath.Join(a.folder, "alone/summary.json")), &here)
	if there.Workers != 2 || there.WeightsSHA256 != here.WeightsSHA256 || fetched.WeightsSHA256 != here.WeightsSHA256 || *there.Accuracy != *here.Accuracy {
		t.Errorf("the cluster has\n%+v\nthe laptop\n%+v\nand one machine\n%+v", there, fetched, here)
	}
	for _, file := range []string{"model.safetensors", "novelty.safetensors"} {
		if !bytes.Equal(testfile.Read(t, filepath.Join(a.folder, "cats/student", file)), testfile.Read(t, filepath.Join(a.folder, "alone/student", file))) {
			t.Errorf("the cluster's %s is not that of one machine", file)
		}
	}
	var learned dataset.Manifest
	testfile.JSON(t, testfile.Read(t, filepath.Join(a.folder, "cats/job/train/manifest.json")), &learned)
	if events := a.run(t, "coordinator events"); !strings.Contains(events, fmt.Sprintf("has seen %d images, of which this run has computed 0\n", learned.Count)) {
		t.Errorf("so few images are all in the teacher's trial, whose features the run should reuse:\n%s", events)
	}
	updateOnCluster(t, a, "")
	if out, _ := store.command(t, "grep -rlI --exclude-dir logs cluster/runs buckets").CombinedOutput(); len(out) > 0 {
		t.Errorf("these still name the old folder:\n%s", out)
	}

	a.kill("")
	a.run(t, "ip link set "+netns.Device+" down")
	g.follow(t, loss)
	b, c := machines["b"], machines["c"]
	worker, second, third := b.kill("worker")[0], b.kill("coordinator")[0], c.kill("coordinator")[0]
	third, _, _ = strings.Cut(third, " --invite")
	b.start(t, second)
	c.start(t, third)
	b.start(t, worker+" --id back") // its invitation knows only a
	machines["laptop"].await(t, "coordinator status --json", `"id": "back"`, 1)
	updateOnCluster(t, machines["laptop"], "--teacher none") // it has only the run's exemplars, and no internet
}

// updateOnCluster adds a class to the guide's student.
func updateOnCluster(t *testing.T, m *machine, flags string) {
	for n := range 12 {
		stripes(t, filepath.Join(m.folder, "more", "stripes", fmt.Sprint(n, ".png")), true, uint64(n))
	}
	said := m.run(t, "coordinator update cats more --for-cluster --workers 1 --set steps=4 "+flags)
	expect(t, said, `(?s)1 new class \(stripes\).*Both students on the same`)
	expect(t, m.run(t, "worker predict cats-2/student more/stripes/0.png --top 1"), `\tstripes `)
}
