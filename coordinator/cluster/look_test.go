package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/base/random"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testsweep"
)

// Whoever joins, dies or answers, and through snapshots, each shard is stored once before anybody gathers, and no shard has two workers.
func TestLookUnderAnySequence(t *testing.T) {
	const images, shards = 300, 10
	for seed := range testsweep.Choose[uint64](20, 100) {
		s, now, draw, stored := cluster.New(), time.Unix(1, 0), random.New(seed), map[int]int{}
		apply := func(c cluster.Command) {
			if err := s.Apply(now, c); err != nil {
				t.Fatalf("seed %d: %+v: %v", seed, c, err)
			}
		}
		spec := &job.Spec{Lanes: 1, Teacher: &job.Teacher{Only: true}}
		apply(cluster.Submit{Run: "a", Spec: spec, MinWorkers: 1, Restore: -1})
		for turn := 0; s.Run("a").Phase != cluster.Finished; turn++ {
			id := fmt.Sprint("w", draw.IntN(15))
			switch w := s.Worker(id); {
			case turn > 10000:
				t.Fatalf("seed %d: the look does not end: %+v", seed, s.Run("a").Look)
			case w == nil:
				apply(cluster.Join{Worker: id, Session: "s"})
			case draw.IntN(3) == 0:
				apply(cluster.Lost{Worker: id, Reason: "killed"})
			case w.Task.Run != "":
				stored[w.Task.Shard]++
				apply(cluster.Looked{
					Worker: id, Session: "s", Turn: w.Task.Turn, Images: images, Done: w.Task.Shard == wire.Gather,
				})
			}
			for d, _ := cluster.Decide(s, now, cluster.DefaultConfig()); d.Command != nil; d, _ = cluster.Decide(s, now, cluster.DefaultConfig()) {
				apply(d.Command)
			}
			held := map[int]bool{}
			for _, w := range s.Workers {
				if w.Task.Run != "" && (held[w.Task.Shard] || w.Task.Shard == wire.Gather && s.Run("a").Look.Seen != images) {
					t.Fatalf("seed %d: %s has shard %d of %+v", seed, w.ID, w.Task.Shard, s.Run("a").Look)
				}
				held[w.Task.Shard] = held[w.Task.Shard] || w.Task.Run != ""
			}
			if turn%10 == 0 {
				data, err := s.Encode()
				if err == nil {
					s, err = cluster.Decode(data)
				}
				if err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
			}
		}
		for shard := wire.Gather; shard < shards; shard++ {
			if stored[shard] != 1 {
				t.Errorf("seed %d: shard %d was stored %d times", seed, shard, stored[shard])
			}
		}
	}
}

// Reading the list of a large bucket takes long, and only the worker that has packed the last shard still has the list.
func TestLastPackerGathers(t *testing.T) {
	s, now := cluster.New(), time.Unix(1, 0)
	apply := func(c cluster.Command) {
		now = now.Add(time.Second)
		advance(t, s, now, c)
	}
	apply(cluster.Join{Worker: "fast", Session: "s"})
	apply(cluster.Join{Worker: "slow", Session: "s"})
	apply(cluster.Submit{Run: "a", Spec: &job.Spec{Lanes: 1, Pack: &job.Pack{}}, MinWorkers: 1, Restore: -1})
	for _, id := range []string{"fast", "fast", "slow"} { // The first shard is packed alone.
		apply(cluster.Looked{Worker: id, Session: "s", Turn: s.Worker(id).Task.Turn, Images: 96})
	}
	if task := s.Worker("slow").Task; task.Run != "a" || task.Shard != wire.Gather {
		t.Errorf("the last packer has %+v", task)
	}
}

func TestExtractOnAll(t *testing.T) {
	for all, want := range map[bool]int{false: 1, true: 3} {
		s, now := cluster.New(), time.Unix(1, 0)
		spec := &job.Spec{Lanes: 1, Teacher: &job.Teacher{Only: true}}
		for _, c := range []cluster.Command{
			cluster.Join{Worker: "a", Session: "s"},
			cluster.Join{Worker: "b", Session: "s"},
			cluster.Join{Worker: "c", Session: "s"},
			cluster.Submit{Run: "r", Spec: spec, MinWorkers: 1, MaxWorkers: 1, ExtractOnAll: all, Restore: -1},
		} {
			advance(t, s, now, c)
		}
		if open := s.Run("r").Look.Open; len(open) != want {
			t.Errorf("on all (%t), the shards %v are under way", all, open)
		}
	}
}

// advance applies a command, and then all that are decided.
func advance(t *testing.T, s *cluster.State, now time.Time, c cluster.Command) {
	t.Helper()
	for c != nil {
		if err := s.Apply(now, c); err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		d, _ := cluster.Decide(s, now, cluster.DefaultConfig())
		c = d.Command
	}
}
