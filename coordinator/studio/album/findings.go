package album

import (
	"slices"
	"strconv"

	"pupil/internal/learn/review"
)

// present marks the files of the last review's findings that are still in their place.
func (v view) present() map[File]bool {
	here := map[File]bool{}
	for _, found := range v.reviewed.findings {
		for _, f := range found.files {
			here[f] = false
		}
	}
	at := make(map[Path]File, len(here))
	for f := range here {
		at[f.Path] = f
	}
	for _, f := range v.pool().Files {
		if was, found := at[f.Path]; found && was.stamp == f.stamp { // its label is an index, which other classes shift
			here[was] = true
		}
	}
	return here
}

// boards says where each kind of finding is shown. Series are no fault, and have no board.
var boards = map[review.Kind]string{
	review.Label: ShowWrong, review.Duplicate: ShowDuplicates, review.Outlier: ShowOdd, review.Quality: ShowOdd, review.Next: ShowNext,
}

// findings returns the sections of each board of findings, without those that the user has dismissed.
func (v view) findings() map[string][]Section {
	all, here, dismissed := map[string][]Section{}, v.present(), map[[2]string]bool{}
	for board, sums := range v.settings.Dismissed {
		for _, sum := range sums {
			dismissed[[2]string{board, sum}] = true
		}
	}
	add := func(board, title string, tiles ...Tile) {
		last := len(all[board]) - 1
		if last < 0 || all[board][last].Title != title {
			all[board], last = append(all[board], Section{Key: board + strconv.Itoa(last+1), Title: title}), last+1
		}
		all[board][last].Pictures = append(all[board][last].Pictures, tiles...)
	}
	for _, f := range v.listing.Files {
		if p := v.images[f.stamp]; p != nil && p.fault != "" {
			add(ShowOdd, "Unreadable, and left out of training", v.tile(f))
		}
	}
	for _, found := range v.reviewed.findings {
		board := boards[found.kind]
		files := slices.DeleteFunc(slices.Clone(found.files), func(f File) bool { return !here[f] })
		if board == "" || !slices.ContainsFunc(files, func(f File) bool { return !dismissed[[2]string{board, v.images[f.stamp].Sum()}] }) {
			continue
		}
		t := v.tile(files[0])
		switch found.kind {
		case review.Next:
			add(board, "Most useful to label next", t)
		case review.Label:
			if t.Guess = found.suggested; slices.Contains(v.listing.Classes, t.Guess) {
				add(board, "Most likely mistakes first", t)
			}
		case review.Outlier:
			add(board, "Unlike all other images", t)
		case review.Quality:
			t.Note = found.reason
			add(board, "Poor quality", t)
		case review.Duplicate:
			if len(files) > 1 {
				add(board, "Set "+strconv.Itoa(len(all[board])+1), v.copies(files)...)
			}
		}
	}
	all[ShowNovel] = v.novel()
	return all
}
