package measure

import (
	"math"

	"pupil/internal/base/random"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/kmeans"
)

// Clusters is how well clusters that were found without labels match the classes.
type Clusters struct {
	Accuracy float64 `json:"accuracy"` // share of images in the cluster that the best one-to-one match gives to their class
	Count    int     `json:"count"`    // clusters
}

const (
	restarts   = 10
	rounds     = 50
	seedOfKind = 1
)

// Cluster divides unit features [n, width] into as many clusters as there are classes, taking the tightest of several runs of spherical k-means. It matches
// clusters to classes one to one so that the most images agree.
func Cluster(unit []float32, width int, labels []int, classes int) Clusters {
	n := len(labels)
	rows, best, highest := vector.Flat(unit[:n*width], width), []int(nil), math.Inf(-1)
	for start := range uint64(restarts) {
		centres := kmeans.Fit(rows, min(classes, n), rounds, random.New(random.PurposeClusters, seedOfKind, start))
		clusters, cosines := kmeans.Assign(rows, centres)
		sum := 0.0
		for _, cosine := range cosines {
			sum += float64(cosine)
		}
		if sum > highest {
			best, highest = clusters, sum
		}
	}
	agree := make([][]float64, classes)
	for i := range agree {
		agree[i] = make([]float64, classes)
	}
	for i, cluster := range best {
		agree[cluster][labels[i]]--
	}
	right := 0.0
	for cluster, class := range Assign(agree) {
		right -= agree[cluster][class]
	}
	return Clusters{Accuracy: right / float64(max(1, n)), Count: classes}
}

// Assign gives each row of a square matrix a column of its own so that the sum of the entries is the least: the Hungarian
// method (Kuhn 1955; Munkres 1957) with potentials and shortest augmenting paths, O(n^3).
func Assign(cost [][]float64) []int {
	n := len(cost)
	// Rows and columns are numbered from 1; column 0 is where a path starts.
	u, v := make([]float64, n+1), make([]float64, n+1)
	rowOf, way := make([]int, n+1), make([]int, n+1)
	for row := 1; row <= n; row++ {
		rowOf[0] = row
		column := 0
		least, used := make([]float64, n+1), make([]bool, n+1)
		for j := range least {
			least[j] = math.Inf(1)
		}
		for rowOf[column] != 0 {
			used[column] = true
			r, next, delta := rowOf[column], 0, math.Inf(1)
			for j := 1; j <= n; j++ {
				if used[j] {
					continue
				}
				if reduced := cost[r-1][j-1] - u[r] - v[j]; reduced < least[j] {
					least[j], way[j] = reduced, column
				}
				if least[j] < delta {
					next, delta = j, least[j]
				}
			}
			for j := range used {
				if used[j] {
					u[rowOf[j]] += delta
					v[j] -= delta
				} else {
					least[j] -= delta
				}
			}
			column = next
		}
		for column != 0 {
			rowOf[column] = rowOf[way[column]]
			column = way[column]
		}
	}
	out := make([]int, n)
	for j := 1; j <= n; j++ {
		out[rowOf[j]-1] = j - 1
	}
	return out
}
