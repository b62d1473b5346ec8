package gallery

import (
	"math"
	"runtime"
	"slices"
	"sync"

	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// nearest is the entry that has the largest cosine with a probe among those of its identity, or of others.
type nearest struct {
	cosine float32
	entry  int32
}

// take prefers the earlier of equals, whoever looks at them first.
func (n *nearest) take(cosine float32, entry int32) {
	if cosine > n.cosine || cosine == n.cosine && entry < n.entry {
		*n = nearest{cosine, entry}
	}
}

// compare compares probes, which have features [len(probes), width] and identities, with the entries from an index on.
func (g *Gallery) compare(probes []probe, features []float32, names []string, from int) {
	const rows, columns = 256, 512 // of the products that are made at once
	if len(probes) == 0 || from >= g.Len() {
		return
	}
	numbers := make(map[string]int32)
	identities := make([]int32, g.Len()-from)
	for i := range identities {
		name := g.Identities[from+i]
		n, ok := numbers[name]
		if !ok {
			n = int32(len(numbers))
			numbers[name] = n
		}
		identities[i] = n
	}
	of := make([]int32, len(probes))
	for j, name := range names {
		n, ok := numbers[name]
		of[j] = n
		if !ok {
			of[j] = -1
		}
	}
	none := nearest{float32(math.Inf(-1)), math.MaxInt32}
	own, other := slices.Repeat([]nearest{none}, len(probes)), slices.Repeat([]nearest{none}, len(probes))
	var lock sync.Mutex
	divide((len(identities)+rows-1)/rows, func(next func() (int, bool)) {
		ws, room, cosines := new(kernel.Workspace), make([]float32, rows*g.Width), make([]float32, rows*columns)
		entries := make([]int, rows)
		mine, others := slices.Repeat([]nearest{none}, len(probes)), slices.Repeat([]nearest{none}, len(probes))
		for piece, ok := next(); ok; piece, ok = next() {
			first := from + piece*rows
			n := min(rows, g.Len()-first)
			for i := range n {
				entries[i] = first + i
			}
			g.rows(room, entries[:n])
			for at := 0; at < len(probes); at += columns {
				m := min(columns, len(probes)-at)
				kernel.Gemm(false, true, n, m, g.Width, room, g.Width, features[at*g.Width:], g.Width, false, cosines, m, ws)
				for i := range n {
					identity, entry := identities[first-from+i], int32(first+i)
					for j, c := range cosines[i*m:][:m] {
						switch p := at + j; {
						case of[p] != identity:
							if c >= others[p].cosine {
								others[p].take(c, entry)
							}
						case probes[p].entry != int(entry):
							mine[p].take(c, entry)
						}
					}
				}
			}
		}
		lock.Lock()
		defer lock.Unlock()
		for j := range probes {
			own[j].take(mine[j].cosine, mine[j].entry)
			other[j].take(others[j].cosine, others[j].entry)
		}
	})
	room := make([]float32, g.Width)
	for j := range probes {
		image := features[j*g.Width:][:g.Width]
		if own[j] != none {
			probes[j].own = max(probes[j].own, vector.Dot(image, g.row(int(own[j].entry), room)))
		}
		if other[j] != none {
			probes[j].other = max(probes[j].other, vector.Dot(image, g.row(int(other[j].entry), room)))
		}
	}
	runtime.KeepAlive(g.large.file)
}
