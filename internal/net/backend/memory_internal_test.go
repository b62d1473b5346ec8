package backend

import (
	"testing"

	"pupil/internal/base/random"
)

// scatter makes memory with random sizes and lifetimes, some of which may take the place of others.
func scatter(seed uint64) []*Memory {
	r := random.New(random.PurposeTest, seed)
	pick := func(n int) int { return int(r.Uint64() % uint64(n)) }
	var all []*Memory
	for id := range 2 + pick(60) {
		m := &Memory{Size: 1 + pick(4)*alignment + pick(3), first: id, last: id + pick(12)}
		for _, o := range all {
			if pick(2) == 0 {
				m.over = append(m.over, o)
			}
		}
		all = append(all, m)
	}
	return all
}

// root is whose place the memory has.
func (m *Memory) root() *Memory {
	if m.within != nil {
		return m.within
	}
	return m
}

func TestPlacesDoNotOverlapWhileNeeded(t *testing.T) {
	shared := 0
	for seed := range uint64(200) {
		all := scatter(seed)
		lives := make([][2]int, len(all)) // before places are shared
		peak := 0
		for i, m := range all {
			lives[i] = [2]int{m.first, m.last}
			live := 0
			for _, o := range all[:i+1] {
				if o.last >= m.first {
					live += o.Size
				}
			}
			peak = max(peak, live)
		}
		plan := Plan{all: all}
		n := int(plan.Place() / 4)
		plan.Allocate()
		for i, m := range all {
			if m.within != nil {
				shared++
			}
			if m.offset < 0 || m.offset+m.Size > n || m.root().offset%alignment != 0 || len(m.Data) != m.Size {
				t.Fatalf("seed %d: memory %d has %d of %d elements from %d", seed, i, m.Size, n, m.offset)
			}
			for j, o := range all[:i] {
				apart := o.offset+o.Size <= m.offset || m.offset+m.Size <= o.offset
				handed := m.root() == o.root() && lives[j][1] <= lives[i][0]
				if !apart && lives[j][1] >= lives[i][0] && !handed {
					t.Fatalf("seed %d: memory %d (%v) and %d (%v) share a place", seed, j, lives[j], i, lives[i])
				}
			}
		}
		if most := 2*peak + alignment*len(all); n > most {
			t.Errorf("seed %d: %d elements, where at most %d are needed at one time", seed, n, peak)
		}
	}
	if shared == 0 {
		t.Error("no memory took another's place")
	}
}
