package gallery

import (
	"runtime"
	"runtime/debug"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"pupil/internal/base/subset"
	"pupil/internal/kernel"
	"pupil/storage/safetensors"
)

const (
	many      = 10_000 // entries from which on a gallery is a large one
	blockRows = 1 << 14
	growth    = 4 // times the entries by which the axes were chosen: from there on they are chosen afresh
)

// large are the entries that a large gallery keeps in half precision, with their sketches, as its file has them: of a million entries
// what is looked at is in memory, and what is written again is what has changed. Blocks are replaced, never changed.
type large struct {
	blocks   []block
	starts   []int // the first entry of each block, and how many entries there are
	sketcher *sketcher
	file     *file // in which blocks lie; nil: none
}

// block is up to blockRows entries.
type block struct {
	rows     int
	features []byte    // float16 [rows, width], little-endian
	sketches []int8    // [rows, sketchWidth]
	sums     [2]string // SHA-256 of both in the file; "": not known
}

// file is a mapped file, which is given back when nothing needs it any more.
type file struct{ release func() error }

func keep(release func() error) *file {
	f := &file{release}
	runtime.AddCleanup(f, func(release func() error) { _ = release() }, release)
	return f
}

// len is how many entries are in blocks.
func (l *large) len() int {
	if len(l.starts) == 0 {
		return 0
	}
	return l.starts[len(l.blocks)]
}

func (l *large) count() {
	l.starts = make([]int, 1, len(l.blocks)+1)
	for _, b := range l.blocks {
		l.starts = append(l.starts, l.starts[len(l.starts)-1]+b.rows)
	}
}

// half are the features of an entry in blocks.
func (l *large) half(i int) []byte {
	b := sort.SearchInts(l.starts, i+1) - 1
	size := len(l.blocks[b].features) / l.blocks[b].rows
	return l.blocks[b].features[(i-l.starts[b])*size:][:size]
}

func halves(v []float32) []byte { return safetensors.FromFloat32AsHalf("", nil, v).Data }

// row is the features of an entry. What is in blocks is written to room.
func (g *Gallery) row(i int, room []float32) []float32 {
	if i < g.large.len() {
		kernel.FromHalf(room[:g.Width], g.large.half(i))
		return room[:g.Width]
	}
	return g.Values[(i-g.large.len())*g.Width:][:g.Width]
}

// rows writes the features of some entries, one after the other.
func (g *Gallery) rows(to []float32, entries []int) []float32 {
	for n, i := range entries {
		room := to[n*g.Width:][:g.Width]
		if row := g.row(i, room); &row[0] != &room[0] {
			copy(room, row)
		}
	}
	return to[:len(entries)*g.Width]
}

// pack moves a large gallery's new entries into blocks.
func (g *Gallery) pack() {
	l := &g.large
	if g.Len() < many && len(l.blocks) == 0 || len(g.Values) == 0 {
		return
	}
	if l.sketcher == nil || g.Len() >= growth*l.sketcher.entries {
		l.sketcher = newSketcher(g.rows(make([]float32, sketchedBy*g.Width), subset.Spread(subset.All(g.Len()), sketchedBy)), g.Width, g.Len())
		for i, b := range l.blocks {
			l.blocks[i] = block{rows: b.rows, features: b.features, sums: [2]string{b.sums[0]}}
		}
	}
	if n := len(l.blocks) - 1; n >= 0 && l.blocks[n].rows < blockRows {
		last := l.blocks[n]
		room := min(blockRows-last.rows, len(g.Values)/g.Width)
		l.blocks[n] = block{rows: last.rows + room, features: slices.Concat(last.features, halves(g.Values[:room*g.Width]))}
		g.Values = g.Values[room*g.Width:]
	}
	for rows := range slices.Chunk(g.Values, blockRows*g.Width) {
		l.blocks = append(l.blocks, block{rows: len(rows) / g.Width, features: halves(rows)})
	}
	g.Values = nil
	l.sketch(g.Width)
	l.count()
}

// sketch makes the sketches that blocks lack.
func (l *large) sketch(width int) {
	const piece = 256
	divide(len(l.blocks), func(next func() (int, bool)) {
		ws, rows := new(kernel.Workspace), make([]float32, piece*width)
		for i, ok := next(); ok; i, ok = next() {
			b := &l.blocks[i]
			if b.sketches != nil {
				continue
			}
			for half := range slices.Chunk(b.features, 2*piece*width) {
				rows := rows[:len(half)/2]
				kernel.FromHalf(rows, half)
				b.sketches = append(b.sketches, l.sketcher.of(rows, width, ws)...)
			}
		}
	})
}

// divide has as many goroutines as there are processors take numbers below n, in order, until there are none.
func divide(n int, work func(next func() (i int, ok bool))) {
	var taken atomic.Int64
	var running sync.WaitGroup
	var broken atomic.Value
	for range min(runtime.GOMAXPROCS(0), n) {
		running.Go(func() {
			defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
			defer func() {
				if r := recover(); r != nil {
					broken.Store(panicked{r})
				}
			}()
			work(func() (int, bool) {
				i := int(taken.Add(1)) - 1
				return i, i < n
			})
		})
	}
	running.Wait()
	if p, ok := broken.Load().(panicked); ok {
		p.again() // The panic goes on in the goroutine that waits; see mapped.
	}
}

// drop takes entries out, by their indices in order.
func (l *large) drop(entries []int, width int) {
	if len(entries) == 0 {
		return
	}
	var left []block
	for n, b := range l.blocks {
		end, _ := slices.BinarySearch(entries, l.starts[n+1])
		gone := entries[:end]
		entries = entries[end:]
		if len(gone) > 0 {
			b = b.without(gone, l.starts[n], width)
		}
		if b.rows > 0 {
			left = append(left, b)
		}
	}
	l.blocks = left
	l.count()
}

// without is a copy of a block, whose first entry has the index first, without some entries.
func (b block) without(entries []int, first, width int) (out block) {
	from := 0
	take := func(to int) {
		out.rows += to - from
		out.features = append(out.features, b.features[from*2*width:to*2*width]...)
		out.sketches = append(out.sketches, b.sketches[from*sketchWidth:to*sketchWidth]...)
	}
	for _, i := range entries {
		take(i - first)
		from = i - first + 1
	}
	take(b.rows)
	return out
}
