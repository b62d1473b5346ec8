package cluster_test

import (
	"slices"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// TestTrainJob gives the train Job to Kubernetes' own controller and scheduler. The node is simulated: the test reports how each pod ends, with the
// exit codes that package check gets from the real program. A failure and an eviction are tried again, and a cancelled run is not.
func TestTrainJob(t *testing.T) {
	s := start(t)
	config := s.kubeconfig(t, administrator)
	s.run(t, "kube-controller-manager", "--kubeconfig="+config, "--secure-port=0", "--leader-elect=false", "--controllers=job-controller")
	s.run(t, "kube-scheduler", "--kubeconfig="+config, "--secure-port=0", "--leader-elect=false")
	s.addNode(t)
	for _, c := range []struct {
		run   string
		codes []int32
		want  batchv1.JobConditionType
	}{
		{"cancelled", []int32{3}, batchv1.JobFailed},
		{"finished", []int32{evicted, 1, 0}, batchv1.JobComplete},
	} {
		s.helm(t, administrator, "upgrade", "--install", "pupil", chart, "--set=train.images=s3://pupil/photos,train.run="+c.run)
		jobs, err := s.client.BatchV1().Jobs(namespace).List(t.Context(), metav1.ListOptions{})
		if err != nil || len(jobs.Items) != 1 {
			t.Fatalf("the Jobs are %v: %v", jobs, err)
		}
		job := &jobs.Items[0]
		var pods []corev1.Pod
		list := func() error {
			found, err := s.client.CoreV1().Pods(namespace).List(t.Context(), metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + job.Name})
			if err == nil {
				pods = found.Items
			}
			return err
		}
		for _, code := range c.codes {
			scheduled := func(p corev1.Pod) bool { return p.Spec.NodeName != "" && p.Status.Phase == corev1.PodPending }
			await(t, "a pod of "+c.run+" on the node", func() (bool, error) {
				err := list()
				return slices.ContainsFunc(pods, scheduled), err
			})
			s.end(t, &pods[slices.IndexFunc(pods, scheduled)], code)
		}
		await(t, "the Job of "+c.run+" to be "+string(c.want), func() (_ bool, err error) {
			job, err = s.client.BatchV1().Jobs(namespace).Get(t.Context(), job.Name, metav1.GetOptions{})
			return slices.ContainsFunc(job.Status.Conditions, func(x batchv1.JobCondition) bool { return x.Type == c.want }), err
		})
		if err := list(); err != nil || len(pods) != len(c.codes) || job.Status.Failed != 1 {
			t.Errorf("%s: %d pods, of which %d count as failed: %v", c.run, len(pods), job.Status.Failed, err)
		}
	}
}

// evicted is the exit code of a pod that Kubernetes has ended.
const evicted = 137

// addNode registers a node with room for the Job.
func (s *server) addNode(t *testing.T) {
	t.Helper()
	room := corev1.ResourceList{"cpu": resource.MustParse("2"), "memory": resource.MustParse("4Gi"), "pods": resource.MustParse("8")}
	node, err := s.client.CoreV1().Nodes().Create(t.Context(), &corev1.Node{
		Name: "node", Status: corev1.NodeStatus{Capacity: room, Allocatable: room},
	}, metav1.CreateOptions{})
	if err == nil {
		node.Spec.Taints = nil // not-ready, until a kubelet reports
		_, err = s.client.CoreV1().Nodes().Update(t.Context(), node, metav1.UpdateOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
}

// end reports a pod's end as its kubelet would.
func (s *server) end(t *testing.T, p *corev1.Pod, code int32) {
	t.Helper()
	if p.Status.Phase = corev1.PodFailed; code == 0 {
		p.Status.Phase = corev1.PodSucceeded
	}
	if code == evicted {
		p.Status.Conditions = append(p.Status.Conditions, corev1.PodCondition{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue})
	}
	c := p.Spec.Containers[0]
	ended := &corev1.ContainerStateTerminated{ExitCode: code, FinishedAt: metav1.NewTime(time.Now().Add(-time.Hour))} // so the back-off is over
	p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: c.Name, Image: c.Image, State: corev1.ContainerState{Terminated: ended}}}
	if _, err := s.client.CoreV1().Pods(namespace).UpdateStatus(t.Context(), p, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
}

func await(t *testing.T, what string, done func() (bool, error)) {
	t.Helper()
	tick := time.Tick(time.Second / 5)
	for until := time.Now().Add(time.Minute); time.Now().Before(until); <-tick {
		if ok, err := done(); err != nil {
			t.Fatal(err)
		} else if ok {
			return
		}
	}
	t.Fatalf("waited a minute for %s", what)
}
