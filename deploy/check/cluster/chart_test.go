package cluster_test

import (
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

const (
	namespace = "learning"
	chart     = "../../helm/pupil"
	released  = "890fa17" // the first public build, whose releases must be upgraded for good
)

// TestChartOnKubernetes is the life of a release: an operator with the rights of the role "admin" in one namespace installs it, upgrades it to
// five coordinators, takes that back and removes it. What was drawn stays, also a token that was replaced meanwhile.
func TestChartOnKubernetes(t *testing.T) {
	s := start(t)
	for _, role := range []string{"view", "edit", "admin"} { // a controller, which is not there, would join them
		if _, err := s.client.RbacV1().RoleBindings(namespace).Create(t.Context(), &rbacv1.RoleBinding{
			Name:     role,
			Subjects: []rbacv1.Subject{{Kind: rbacv1.UserKind, APIGroup: rbacv1.GroupName, Name: operator}},
			RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "system:aggregate-to-" + role},
		}, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	s.takes(t)
	s.helm(t, operator, "install", "pupil", chart)
	drawn := s.secrets(t)
	s.helm(t, operator, "upgrade", "pupil", chart, "--reuse-values", "--set=coordinators.replicas=5")
	s.checkGrown(t, 3, 5)
	drawn["pupil-secrets"]["worker-token"] = s.replaceToken(t)
	s.helm(t, operator, "rollback", "pupil", "1")
	s.want(t, "helm rollback", drawn)
	s.helm(t, operator, "uninstall", "pupil")
	s.want(t, "helm uninstall", drawn)
}

// TestUpgradeFromReleased takes a release of the first public chart to this tree's: it keeps its secrets, and a token that is replaced afterwards is not brought back
// by a rollback. One to the old chart works, too.
func TestUpgradeFromReleased(t *testing.T) {
	old := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", `git -C ../../.. archive "$0" deploy | tar -x -C "$1"`, released, old).CombinedOutput(); err != nil {
		t.Fatalf("the chart of %s: %v\n%s", released, err, out)
	}
	s := start(t)
	s.helm(t, administrator, "install", "pupil", filepath.Join(old, "deploy/helm/pupil"))
	drawn := s.secrets(t)
	for range 2 {
		s.helm(t, administrator, "upgrade", "pupil", chart)
		s.want(t, "helm upgrade", drawn)
	}
	store, err := s.client.AppsV1().StatefulSets(namespace).Get(t.Context(), "pupil-store", metav1.GetOptions{})
	if err != nil || !strings.HasPrefix(store.Spec.Template.Spec.Containers[0].Image, "minio/minio:") || store.Spec.VolumeClaimTemplates[0].Name != "data" {
		t.Errorf("the upgrade has not kept MinIO and its volume: %v\n%v", err, store)
	}
	drawn["pupil-secrets"]["worker-token"] = s.replaceToken(t)
	s.helm(t, administrator, "upgrade", "pupil", chart)
	s.want(t, "helm upgrade after a token was replaced", drawn)
	s.helm(t, administrator, "rollback", "pupil", "2")
	s.want(t, "helm rollback", drawn)
	s.helm(t, administrator, "rollback", "pupil", "1", "--force-conflicts")
	s.helm(t, administrator, "upgrade", "pupil", chart)
	s.secrets(t)
}

// checkGrown wants the coordinators that came later to join the founders, and these to know each other only: the chart looks into the cluster
// for that.
func (s *server) checkGrown(t *testing.T, founders, now int) {
	t.Helper()
	files, err := s.client.CoreV1().ConfigMaps(namespace).Get(t.Context(), "pupil-coordinator", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range now {
		text := files.Data[fmt.Sprintf("pupil-coordinator-%d.yaml", i)]
		if strings.Contains(text, "join: true") != (i >= founders) || strings.Count(text, ":7071") != founders {
			t.Errorf("coordinator %d has %q", i, text)
		}
	}
}

// replaceToken gives the workers another token, as after a theft, and returns it.
func (s *server) replaceToken(t *testing.T) string {
	t.Helper()
	token := strings.Repeat("new", 12)
	if _, err := s.client.CoreV1().Secrets(namespace).Patch(t.Context(), "pupil-secrets", types.StrategicMergePatchType,
		fmt.Appendf(nil, `{"stringData": {"worker-token": %q}}`, token), metav1.PatchOptions{FieldManager: "kubectl-patch"}); err != nil {
		t.Fatal(err)
	}
	return token
}

// secrets are those of the release, with what is in them.
func (s *server) secrets(t *testing.T) map[string]map[string]string {
	t.Helper()
	list, err := s.client.CoreV1().Secrets(namespace).List(t.Context(), metav1.ListOptions{LabelSelector: "app.kubernetes.io/instance=pupil"})
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]map[string]string{}
	for _, one := range list.Items {
		all[one.Name] = map[string]string{}
		for key, value := range one.Data {
			all[one.Name][key] = string(value)
		}
	}
	if len(all["pupil-secrets"]["worker-token"]) < 32 || len(all["pupil-tls"]) != 3 {
		t.Errorf("secrets: %d", len(all))
	}
	return all
}

// want wants the release to have these secrets.
func (s *server) want(t *testing.T, after string, drawn map[string]map[string]string) {
	t.Helper()
	if now := s.secrets(t); !maps.EqualFunc(now, drawn, maps.Equal[map[string]string, map[string]string]) {
		t.Errorf("%s: the release has other secrets than before", after)
	}
}

// makeNamespace makes one that holds pods to Kubernetes' restricted standard.
func (s *server) makeNamespace(t *testing.T) {
	t.Helper()
	if _, err := s.client.CoreV1().Namespaces().Create(t.Context(), &corev1.Namespace{Name: namespace, Labels: map[string]string{
		"pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/warn": "restricted",
	}}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
}
