package fewshot

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/data/site"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/kmeans"
	"pupil/internal/learn/neighbour"
)

// This file compares the classes that a head has found at a site with those at home. The neighbours' term settles on clusters, but it may cut one in two to
// fill a class that the site lacks, or give two of them one class and leave another class empty. docs/loss.md has the trials.

const (
	linked   = 0.2  // the share of a group's neighbours in another group from which the two are one cluster
	faint    = 0.25 // the share of two classes' difference at home below which two linked groups are one class
	lacking  = 0.25 // the share of the classes that a site must lack for any to be joined; a single class that looks absent is more often a hard one
	evident  = 0.1  // a lead in likeness that decides between two classes
	stranger = 0.5  // the share of the other cluster's evidence for their class below which a cluster is not of that class
)

// clustering is the class of each of a site's images.
type clustering struct {
	rows    vector.Rows
	near    []neighbour.List
	classes []int
	home    [][]float32 // the mean of each class's labelled images, less the mean of these means
	centre  []float32   // that mean

	named    bool  // the classes' names have had a say, and know better than a likeness to the images at home
	doubtful []int // classes that only stand for a cluster which resembles none, and whose images are to be withheld
}

// clustering returns the classes of the last prediction.
func (f *siteFit) clustering() *clustering {
	all := vector.Flat(f.x, f.Width)
	c := &clustering{rows: all.Pick(f.rows), near: f.near, classes: f.classes(), named: f.Names != nil}
	for _, members := range subset.ByClass(subset.Pick(f.Labels, f.sample), f.Classes) {
		c.home = append(c.home, all.Pick(members).Mean())
	}
	c.centre = vector.List(c.home).Mean()
	for class, mean := range c.home {
		c.home[class] = difference(mean, c.centre)
	}
	return c
}

// mend changes the classes where they contradict the clusters, and reports whether it has.
func (c *clustering) mend() bool {
	before := slices.Clone(c.classes)
	for !c.named && c.join() {
	}
	if site.Lost(sizes(c.members())) < lacking {
		copy(c.classes, before)
	}
	for class := range c.home {
		c.divide(class, before)
	}
	return !slices.Equal(before, c.classes)
}

func (c *clustering) members() [][]int { return subset.ByClass(c.classes, len(c.home)) }

// links counts the neighbours that join a group to the images of each class, in either direction, as a share of all the group's neighbours.
func (c *clustering) links(classes []int, group, count int) []float64 {
	links, all := make([]float64, count), 0.0
	for image, list := range c.near {
		for _, n := range list {
			switch from, to := classes[image], classes[n.Index]; {
			case from == group:
				links[to]++
				all++
			case to == group:
				links[from]++
			}
		}
	}
	for class := range links {
		links[class] /= max(1, all)
	}
	links[group] = 0
	return links
}

// join gives the images of one class to another, and reports whether it has found any that belong there.
func (c *clustering) join() bool {
	members := c.members()
	for _, class := range subset.Order(sizes(members)) {
		if other := c.owner(members, class); other != class {
			c.give(members[class], other)
			return true
		}
	}
	return false
}

// owner returns the class to which the images of a class belong. That is another one if they evidently resemble it more. It is also a larger one with
// which they form one cluster, if the two do not differ as they do at home.
func (c *clustering) owner(members [][]int, class int) int {
	if len(members[class]) == 0 {
		return class
	}
	mean, likeness := c.mean(members[class]), make([]float64, len(members))
	for k, home := range c.home {
		likeness[k] = cosine(mean, home)
	}
	if best := vector.Argmax(likeness); best >= 0 && len(members[best]) > 0 && likeness[best] > likeness[class]+evident {
		return best
	}
	links := c.links(c.classes, class, len(members))
	other := vector.Argmax(links)
	if links[other] <= linked || len(members[other]) < len(members[class]) || likeness[class] >= likeness[other]+evident {
		return class
	}
	here, home := difference(mean, c.mean(members[other])), difference(c.home[class], c.home[other])
	if vector.Dot(here, home) >= faint*vector.Dot(home, home) {
		return class
	}
	return other
}

// divide looks for a class that has vanished among the images of another. These must form two clusters that lie further apart than neighbouring classes
// do at home, and one of them must be a stranger to the class. It gets the vanished class that it resembles most. That is only a guess if several have
// vanished, and it resembles none of them more than its present class. found holds the classes that the term has given.
func (c *clustering) divide(class int, found []int) {
	members := c.members()
	counts := sizes(subset.ByClass(found, len(members)))
	vanished := subset.Where(len(members), func(k int) bool { return site.Vanished(counts, k) && site.Vanished(sizes(members), k) })
	if len(vanished) == 0 || len(members[class]) <= 2*len(c.near[0]) {
		return
	}
	parts, apart := c.bisect(members[class])
	if !apart {
		return
	}
	means, odd := [2][]float32{c.mean(parts[0]), c.mean(parts[1])}, 0
	if vector.Dot(means[1], c.home[class]) < vector.Dot(means[0], c.home[class]) {
		odd = 1
	}
	if distance(means[0], means[1]) < c.spacing() || vector.Dot(means[odd], c.home[class]) > stranger*vector.Dot(means[1-odd], c.home[class]) {
		return
	}
	likeness := func(class int) float64 { return c.likeness(parts[odd], class) }
	best := slices.MaxFunc(vanished, func(a, b int) int { return cmp.Compare(likeness(a), likeness(b)) })
	if len(vanished) > 1 && likeness(best) < likeness(class) {
		c.doubtful = append(c.doubtful, best)
	}
	c.give(parts[odd], best)
}

// likeness is the cosine between the mean of some images and that of a class at home.
func (c *clustering) likeness(images []int, class int) float64 {
	return cosine(c.mean(images), c.home[class])
}

// mean returns that of some images, from the centre of the classes at home.
func (c *clustering) mean(images []int) []float32 {
	return difference(c.rows.Pick(images).Mean(), c.centre)
}

// agreement is the cosine between the differences among the classes at the site and those at home. It does not depend on where the site's centre is.
func (c *clustering) agreement() float64 {
	var here, home []float32
	own, theirs := c.rows.Mean(), vector.List(subset.Pick(c.home, c.classes)).Mean()
	for class, members := range c.members() {
		weight := float32(math.Sqrt(float64(len(members))))
		for j, v := range c.rows.Pick(members).Mean() {
			here, home = append(here, weight*(v-own[j])), append(home, weight*(c.home[class][j]-theirs[j]))
		}
	}
	return cosine(here, home)
}

// bisect cuts some images into two clusters, and reports whether few neighbours link these.
func (c *clustering) bisect(images []int) (parts [2][]int, apart bool) {
	const rounds, others = 10, 2
	directions, _ := c.rows.Pick(images).Directions()
	halves, _ := kmeans.Assign(directions, kmeans.Fit(directions, 2, rounds, random.New(random.PurposeLook)))
	groups := slices.Repeat([]int{others}, len(c.classes))
	for i, half := range halves {
		parts[half], groups[images[i]] = append(parts[half], images[i]), half
	}
	small := 0
	if len(parts[1]) < len(parts[0]) {
		small = 1
	}
	return parts, len(parts[small]) > len(c.near[0]) && c.links(groups, small, others+1)[1-small] <= linked
}

// spacing is the mean distance from a class to its nearest one, at home.
func (c *clustering) spacing() (mean float64) {
	for class, own := range c.home {
		nearest := math.Inf(1)
		for other, theirs := range c.home {
			if other != class {
				nearest = min(nearest, distance(own, theirs))
			}
		}
		mean += nearest / float64(len(c.home))
	}
	return mean
}

func (c *clustering) give(images []int, class int) {
	for _, image := range images {
		c.classes[image] = class
	}
}

func sizes(groups [][]int) (counts []int) {
	for _, members := range groups {
		counts = append(counts, len(members))
	}
	return counts
}

func difference(a, b []float32) []float32 {
	d := slices.Clone(a)
	for j, v := range b {
		d[j] -= v
	}
	return d
}

func distance(a, b []float32) float64 {
	d := difference(a, b)
	return math.Sqrt(vector.Dot(d, d))
}

func cosine(a, b []float32) float64 {
	return vector.Dot(a, b) / max(1e-12, math.Sqrt(vector.Dot(a, a)*vector.Dot(b, b)))
}
