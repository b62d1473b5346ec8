package chaos

import (
	"strings"
	"testing"

	"pupil/internal/job/wire"
)

func TestLookIsJudged(t *testing.T) {
	l := newShardTracker()
	if l.take(wire.Looking{}); l.report(nil, 2) != nil {
		t.Error("a heartbeat without a shard begins a look")
	}
	for turn, computed := range []int{32, 32, 20, 32, 4} { // the third was lost
		l.take(wire.Looking{Turn: uint64(1 + turn), Images: 100, Computed: computed})
		l.take(wire.Looking{Turn: uint64(1 + turn)}) // a late heartbeat
	}
	kill := Fault{Do: Kill, Whom: "worker-1"}
	for allowed, made := range map[int][]Injected{
		0:  {{fault: kill, Step: 1}, {fault: kill, Skipped: "nobody"}},
		32: {{fault: kill}},
		96: {{fault: Fault{Do: Join}}, {fault: Fault{Do: Kill, Whom: allWorkers}}},
	} {
		r := Report{Look: l.report(made, 2)}
		if r.Look.Repeated != 20 || r.Look.Allowed != allowed || strings.Contains(r.conclude().Error(), "computed again") != (allowed == 0) {
			t.Errorf("want %d allowed: %+v, %v", allowed, r.Look, r.conclude())
		}
	}
}
