package subset

// Partition divides indices into disjoint parts, as a union-find forest. Partition(All(n)) starts with each index on its own.
type Partition []int

// Root returns the smallest index in i's part.
func (p Partition) Root(i int) int {
	for p[i] != i {
		p[i] = p[p[i]]
		i = p[i]
	}
	return i
}

// Join merges the parts of a and b.
func (p Partition) Join(a, b int) {
	a, b = p.Root(a), p.Root(b)
	p[max(a, b)] = min(a, b)
}

// Parts groups indices by part, in order of first appearance.
func (p Partition) Parts(indices []int) (parts [][]int) {
	place := map[int]int{}
	for _, i := range indices {
		at, known := place[p.Root(i)]
		if !known {
			at, parts = len(parts), append(parts, nil)
			place[p.Root(i)] = at
		}
		parts[at] = append(parts[at], i)
	}
	return parts
}

// Groups returns the parts that have more than one index.
func (p Partition) Groups() [][]int {
	shared := make([]bool, len(p))
	for i := range p {
		shared[p.Root(i)] = p.Root(i) != i
	}
	return p.Parts(Where(len(p), func(i int) bool { return shared[p.Root(i)] }))
}
