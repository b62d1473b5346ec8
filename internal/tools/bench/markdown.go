package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// The mark of a score from an earlier recipe, and the note that explains it.
const (
	earlier     = "†"
	earlierNote = earlier + " Measured with an earlier recipe. Today's `train` chooses other settings, and may score differently."
)

// header starts a table.
func header(columns ...string) {
	fmt.Printf("\n| %s |\n%s|\n", strings.Join(columns, " | "), strings.Repeat("| --- ", len(columns)))
}

// table writes Markdown, without the columns that have nothing but their heading. A note follows if any score is marked.
func table(rows [][]string) (text string) {
	if len(rows) == 1 {
		return ""
	}
	for i := range slices.Backward(rows[0]) {
		if !slices.ContainsFunc(rows[1:], func(row []string) bool { return row[i] != "" }) {
			for k := range rows {
				rows[k] = slices.Delete(rows[k], i, i+1)
			}
		}
	}
	for _, row := range slices.Insert(rows, 1, slices.Repeat([]string{"---"}, len(rows[0]))) {
		text += strings.ReplaceAll("| "+strings.Join(row, " | ")+" |\n", "  ", " ")
	}
	if strings.Contains(text, earlier) {
		text += "\n" + earlierNote + "\n"
	}
	return text
}

func tenths(v float64) string { return fmt.Sprintf("%.1f", v) }

// figure leaves out a 0, which was not measured.
func figure(format string, v float64) string {
	if v == 0 {
		return ""
	}
	return fmt.Sprintf(format, v)
}

func percent(share *float64) string {
	if share == nil {
		return ""
	}
	return tenths(100 * *share)
}

// teacherName is how the tables name a teacher's architecture.
func teacherName(architecture string) string {
	return cmp.Or(map[string]string{"": "none", "dinov2": "DINOv2", "siglip": "SigLIP", "owlvit": "OWL-ViT"}[architecture], architecture)
}
