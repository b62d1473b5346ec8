package check_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// inTree runs Go in the repository's own module.
func inTree(env []string, args ...string) ([]byte, error) {
	cmd := exec.Command("go", args...)
	cmd.Dir, cmd.Env = root, slices.Concat(os.Environ(), env)
	return cmd.CombinedOutput()
}

var stores = sync.OnceValues(func() ([]byte, error) { return inTree(nil, "run", "./internal/tools/teststore/build") })

// storeProgram returns the path of a command in a store's image.
func storeProgram(t *testing.T, name string) string {
	t.Helper()
	paths, err := stores()
	if err != nil {
		t.Fatalf("%v\n%s", err, paths)
	}
	for path := range strings.Lines(string(paths)) {
		if path = strings.TrimSpace(path); filepath.Base(path) == name {
			return path
		}
	}
	return name
}

func podOf(t *testing.T, r release, part string) pod {
	t.Helper()
	all := pods(r)
	i := slices.IndexFunc(all, func(p pod) bool { return strings.HasPrefix(p.name, "try-pupil-"+part) })
	if i < 0 {
		t.Fatalf("the release has no %s", part)
	}
	return all[i]
}

// startStore runs the bundled store's pod until all its probes pass.
func startStore(t *testing.T, ctx context.Context, n *node, r release) *process {
	t.Helper()
	const name = "try-pupil-store-0"
	p := podOf(t, r, "store")
	if err := <-n.run(p, p.spec.InitContainers[0], name, "").ended; err != nil {
		t.Fatal(err)
	}
	store := n.run(p, p.spec.Containers[0], name, "try-pupil-store."+namespace+".svc.cluster.local")
	for _, probe := range []*corev1.Probe{store.container.StartupProbe, store.container.LivenessProbe, store.container.ReadinessProbe} {
		awaitProbe(t, ctx, store, probe)
	}
	return store
}

// TestStores runs each bundled store with the chart's command and variables, and holds it to package storagetest, as a worker reaches it.
func TestStores(t *testing.T) {
	for _, values := range []string{"", "storage: {bundled: {server: minio}}"} {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		r := render(t, values)
		n := newNode(t, r, "127.0.0.1")
		store := startStore(t, ctx, n, r)
		env := []string{"PUPIL_TEST_STORE=s3://pupil/contract"}
		for key, value := range n.environment(podOf(t, r, "worker").spec.Containers[0], "worker") {
			if strings.HasPrefix(key, "PUPIL_S3_") {
				env = append(env, key+"="+n.local(value))
			}
		}
		if out, err := inTree(env, "test", "-count=1", "-tags=given", "-run=GivenStore", "./storage/s3"); err != nil {
			t.Errorf("%s: %v\n%s", store.container.Name, err, out)
		}
		n.stop(store)
		if _, tag, _ := strings.Cut(store.container.Image, ":"); values == "" && !strings.Contains(storeProgram(t, "versitygw"), "versitygw-"+tag) {
			t.Errorf("the chart has %s, but the tests run %s", store.container.Image, storeProgram(t, "versitygw"))
		}
	}
}

// TestUpgradeKeepsTheStore: a release keeps its server and volume, whether its values, its StatefulSet or only its volume says which it has.
func TestUpgradeKeepsTheStore(t *testing.T) {
	const earlier, versity = "minio/minio:RELEASE.2025-09-07T16-13-09Z", "versitygw objects versity/versitygw:v1.8.0"
	const minio = "minio data quay.io/" + earlier
	withMinIO, withVersity := render(t, "storage: {bundled: {server: minio}}").objects, render(t, "").objects
	volume := []object{{value: &corev1.PersistentVolumeClaim{
		APIVersion: "v1", Kind: "PersistentVolumeClaim", Name: "data-try-pupil-store-0",
	}}}
	for _, c := range []struct {
		bundled string
		there   []object
		want    string
	}{
		{"", nil, versity},
		{"", withVersity, versity},
		{"", slices.Concat(withVersity, volume), versity},
		{"", withMinIO, minio},
		{"", volume, minio},
		{"server: versitygw", volume, versity},
		{`server: versitygw, image: "` + earlier + `"`, volume, versity},
		{`server: null, image: "` + earlier + `"`, withMinIO, minio}, // --reuse-values
		{`image: "` + earlier + `"`, nil, "minio data " + earlier},
		{"", render(t, `storage: {bundled: {image: "`+earlier+`"}}`).objects, "minio data " + earlier},
		{`image: "mirror.example/minio:2"`, withMinIO, "minio data mirror.example/minio:2"},
		{`image: "mirror.example/store:1"`, nil, "minio data mirror.example/store:1"},
		{`image: "mirror.example/store:1"`, withVersity, "versitygw objects mirror.example/store:1"},
		{`image: "minio.example/versitygw:1"`, nil, "versitygw objects minio.example/versitygw:1"},
	} {
		sets := find[*appsv1.StatefulSet](render(t, "storage: {bundled: {"+c.bundled+"}}", c.there...))
		set := sets[slices.IndexFunc(sets, func(s *appsv1.StatefulSet) bool { return s.Name == "try-pupil-store" })].Spec
		if got := set.Template.Spec.Containers[0].Name + " " + set.VolumeClaimTemplates[0].Name + " " + set.Template.Spec.Containers[0].Image; got != c.want {
			t.Errorf("{%s} with %d objects: %s, want %s", c.bundled, len(c.there), got, c.want)
		}
	}
	if _, err := renderText(t, "storage: {bundled: {server: versitygw}}", withMinIO); err == nil || !strings.Contains(err.Error(), "storage.bundled.server=minio") {
		t.Errorf("a change of the server: %v", err)
	}
	forked := find[*appsv1.StatefulSet](render(t, "storage: {bundled: {server: minio, program: fork}}"))
	if !slices.ContainsFunc(forked, func(s *appsv1.StatefulSet) bool {
		return slices.Index(s.Spec.Template.Spec.Containers[0].Command, "fork") == 0
	}) {
		t.Error("storage.bundled.program is not the store's command")
	}
	if notes := render(t, `storage: {bundled: {image: "minio/minio:mine"}}`).notes; !strings.Contains(notes, "has left Docker Hub") {
		t.Errorf("no warning in\n%s", notes)
	}
}
