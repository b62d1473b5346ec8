package album

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pupil/coordinator/studio/sorter"
	"pupil/internal/zoo/stock"
)

// The boards.
const (
	ShowAll        = "all"     // every image, by class, and then the test set
	ShowClass      = "class"   // one class
	ShowGroups     = "groups"  // unsorted images, in groups of similar ones
	ShowGuesses    = "guesses" // unsorted images, by their likeliest class
	ShowNext       = "next"    // those most worth labelling
	ShowWrong      = "wrong"   // labels that may be wrong
	ShowDuplicates = "duplicates"
	ShowOdd        = "odd"    // outliers, and poor or unreadable images
	ShowLike       = "like"   // images like some others
	ShowSearch     = "search" // images that a text describes
	ShowTest       = "test"   // the test set
	ShowNew        = "new"    // images that were added since the last student
	ShowNovel      = "novel"  // groups that fit no class
)

const mostFound = 240 // images of a search

// Query chooses a board.
type Query struct {
	Show  string `json:"show"`
	Class string `json:"class"` // for ShowClass
	Like  []Path `json:"like"`  // for ShowLike
	Text  string `json:"text"`  // for ShowSearch
}

// Section is some images that belong together, the most telling first.
type Section struct {
	Key      string `json:"key"` // stays the same while its images change
	Title    string `json:"title"`
	Class    string `json:"class,omitempty"` // that its images probably have
	Open     bool   `json:"open,omitempty"`  // a group without any label so far
	Pictures []Tile `json:"pictures"`
}

// Tile is an image on a board.
type Tile struct {
	Path
	Stamp      string  `json:"stamp"` // the same for the same content
	Guess      string  `json:"guess,omitempty"`
	Confidence float32 `json:"sure,omitempty"`
	Note       string  `json:"note,omitempty"`
	New        bool    `json:"new,omitempty"`
	Test       Sum     `json:"test,omitempty"`    // 0: it is not in the test set
	Waiting    bool    `json:"waiting,omitempty"` // a test image whose folder is not to be shown
	Guessed    bool    `json:"guessed,omitempty"` // a test image that was once labelled beside a guess

	rank float32 // the highest comes first
}

// ErrQuery says that a board cannot be shown. Test for it with errors.Is.
var ErrQuery = errors.New("this cannot be shown")

// view is an album whose lock is held.
type view struct{ *Album }

func (a *Album) view() view { return view{a} }

// Board returns the sections that a query asks for.
func (a *Album) Board(ctx context.Context, q Query) ([]Section, error) {
	var scores map[uint64]float32
	var err error
	switch q.Show {
	case ShowLike:
		scores, err = a.likeness(q.Like)
	case ShowSearch:
		scores, err = a.search(ctx, q.Text)
	}
	if err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	switch v := a.view(); q.Show {
	case ShowAll:
		return append(v.classes(v.pool(), q.Class), v.testApart()...), nil
	case ShowClass:
		return v.classes(v.pool(), q.Class), nil
	case ShowGroups:
		return v.groups(), nil
	case ShowGuesses:
		return v.guesses(v.pool()), nil
	case ShowTest:
		return v.test(), nil
	case ShowNew:
		return v.added(), nil
	case ShowNext, ShowWrong, ShowDuplicates, ShowOdd, ShowNovel:
		return v.findings()[q.Show], nil
	case ShowLike, ShowSearch:
		return v.best(scores), nil
	}
	return nil, fmt.Errorf("%w: there is no board %.40q", ErrQuery, q.Show)
}

func (v view) verdict(f File) verdict {
	p := v.images[f.stamp]
	if p == nil || p.fault != "" {
		return verdict{}
	}
	found := v.sorted.verdicts[p.sum]
	if _, there := slices.BinarySearch(v.listing.Classes, found.guess); !there { // it has been renamed since
		found.guess = ""
	}
	if found.novel > 0 && v.isNew(f) { // accepting a guess would hide the missing class
		found.guess = ""
	}
	return found
}

func (v view) tile(f File) Tile {
	t := Tile{Path: f.Path, Stamp: f.Stamp(), New: v.isNew(f)}
	if found := v.verdict(f); f.label < 0 && found.guess != "" {
		t.Guess, t.Confidence = found.guess, float32(int(100*found.confidence))/100
	}
	if p := v.images[f.stamp]; p != nil && p.fault != "" {
		t.Note = "cannot be read: " + p.fault
	}
	return t
}

// collector gathers tiles into sections.
type collector map[string]*Section

func (c collector) add(key, title, class string, t Tile) *Section {
	if c[key] == nil {
		c[key] = &Section{Key: key, Title: title, Class: class}
	}
	c[key].Pictures = append(c[key].Pictures, t)
	return c[key]
}

// sections returns them in an order, each with its images by rank and then by name.
func (c collector) sections(order func(a, b *Section) int) (all []Section) {
	for _, s := range slices.SortedFunc(maps.Values(c), func(a, b *Section) int { return cmp.Or(order(a, b), strings.Compare(a.Key, b.Key)) }) {
		slices.SortFunc(s.Pictures, func(a, b Tile) int {
			if a.rank != b.rank {
				return cmp.Compare(b.rank, a.rank)
			}
			return Natural(a.Name, b.Name)
		})
		all = append(all, *s)
	}
	return all
}

func byKey(*Section, *Section) int { return 0 }

// classes has a section for one class, or for "" one for each.
func (v view) classes(l *Listing, only string) []Section {
	c := collector{}
	for _, f := range l.Files {
		switch {
		case only != "" && f.Class != only:
		case f.label < 0:
			c.add("~", "Unsorted", "", v.tile(f))
		default:
			c.add("class "+f.Class, f.Class, "", v.tile(f))
		}
	}
	return c.sections(byKey)
}

// waiting is the section of the images that the teacher has not seen.
func (v view) waiting(c collector, f File) {
	title := "Waiting for the teacher"
	if !v.teacher.usable() {
		title = "Unsorted"
	}
	if p := v.images[f.stamp]; p != nil && p.fault != "" {
		c.add("~~~", "Cannot be read", "", v.tile(f))
	} else {
		c.add("~~", title, "", v.tile(f))
	}
}

// groups puts first those without a label, and the largest of them: labelling these teaches most.
func (v view) groups() []Section {
	c, labelled, sizes := collector{}, map[int]bool{}, map[string]int{}
	for _, f := range v.pool().Files {
		if found := v.verdict(f); found.seen && f.label >= 0 {
			labelled[found.Group] = true
		}
	}
	for _, f := range v.pool().Files {
		found := v.verdict(f)
		key := "group " + strconv.Itoa(found.Group+1)
		if found.seen {
			sizes[key]++
		}
		switch {
		case f.label >= 0:
		case !found.seen:
			v.waiting(c, f)
		default:
			t := v.tile(f)
			t.rank = found.Typical
			c.add(key, "G"+key[1:], "", t).Open = !labelled[found.Group]
		}
	}
	all := c.sections(func(a, b *Section) int {
		if a.Open != b.Open {
			return map[bool]int{true: -1, false: 1}[a.Open]
		}
		return sizes[b.Key] - sizes[a.Key]
	})
	for i, s := range all {
		if sizes[s.Key] > 0 {
			all[i].Class = s.Pictures[0].Guess
		}
	}
	return all
}

func (v view) guesses(l *Listing) []Section {
	c := collector{}
	for _, f := range l.Files {
		if f.label >= 0 {
			continue
		}
		found, t := v.verdict(f), v.tile(f)
		switch t.rank = found.confidence; {
		case !found.seen:
			v.waiting(c, f)
		case found.novel > 0 && found.guess == "":
			found.addNovel(c, t)
		case found.guess != "":
			c.add("guess "+found.guess, found.guess+"?", found.guess, t)
		case found.stray:
			c.add("~", "Looks like none of the classes", "", t)
		default:
			c.add("~", "No guess yet", "", t)
		}
	}
	return c.sections(byKey)
}

// best returns the images with the highest scores, which are given by sum.
func (v view) best(scores map[uint64]float32) []Section {
	c := collector{}
	for _, f := range v.pool().Files {
		if p := v.images[f.stamp]; p != nil {
			if score, scored := scores[p.sum]; scored {
				t := v.tile(f)
				t.rank = score
				c.add("best", "Best matches first", "", t)
			}
		}
	}
	all := c.sections(byKey)
	for i, s := range all {
		all[i].Pictures = s.Pictures[:min(len(s.Pictures), mostFound)]
	}
	return all
}

func (a *Album) likeness(paths []Path) (map[uint64]float32, error) {
	a.mu.Lock()
	seen, known := a.sampleOf(a.teacher), a.known(paths)
	a.mu.Unlock()
	var like []int
	for _, p := range known {
		if i, found := slices.BinarySearch(seen.sums, p.sum); found {
			like = append(like, i)
		}
	}
	if len(like) == 0 {
		return nil, fmt.Errorf("%w: the teacher has not processed that image yet", ErrQuery)
	}
	scores := map[uint64]float32{}
	for i, cosine := range sorter.Likeness(seen.features, like) {
		scores[seen.sums[i]] = cosine
	}
	return scores, nil
}

func (a *Album) search(ctx context.Context, text string) (map[uint64]float32, error) {
	a.mu.Lock()
	seen := a.sampleOf(a.reader)
	a.mu.Unlock()
	if len(seen.sums) == 0 {
		return nil, nil
	}
	vectors, err := a.embed(ctx, []string{strings.Replace(stock.Prompt(""), "{}", text, 1)})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrQuery, err)
	}
	scores := map[uint64]float32{}
	for i, row := range seen.features {
		scores[seen.sums[i]] = float32(score(row, vectors)[0])
	}
	return scores, nil
}

// known returns what is known of some images. It needs a.mu.
func (a *Album) known(paths []Path) (known []*content) {
	wanted := map[Path]bool{}
	for _, path := range paths {
		wanted[path] = true
	}
	for _, f := range a.listing.Files {
		if p := a.images[f.stamp]; wanted[f.Path] && p != nil && p.fault == "" {
			known = append(known, p)
		}
	}
	return known
}

// Sums returns the names by which Settings.Dismissed knows some images.
func (a *Album) Sums(paths []Path) (sums []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, p := range a.known(paths) {
		sums = append(sums, p.Sum())
	}
	return sums
}
