//go:build partitions

package testcluster_test

import (
	"os/exec"
	"strings"
	"testing"
)

// TestPartitions strikes the links between hosts of their own, network namespaces. It needs root, and ip, tc and nft.
func TestPartitions(t *testing.T) {
	r := strike(t, someCores(t)[0], `
seed: 3
faults:
  - {at: 1s, do: cut, whom: leader, for: 4s}
  - {at: 6s, do: cut, whom: worker, for: 5s}
  - {at: 12s, do: part, whom: hosts, for: 2s}
  - {at: 16s, do: lose, whom: broker, for: 2s}
  - {at: 19s, do: slow, whom: broker, for: 2s}
`+bucketFaults("17s"), "--netns", "--workers", "2", "--set", "steps=250")
	if r.Faults < 3 {
		t.Errorf("%+v", r)
	}
	left, err := exec.Command("ip", "netns", "list").CombinedOutput()
	if err != nil || strings.Contains(string(left), "pupil-chaos-") {
		t.Errorf("namespaces after the run: %s, %v", left, err)
	}
}
