package command

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// table aligns its rows in columns, and writes them when it is flushed.
type table struct{ *tabwriter.Writer }

func newTable(w io.Writer, header ...any) table {
	t := table{tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.DiscardEmptyColumns)}
	for i, name := range header {
		header[i] = strings.ToUpper(fmt.Sprint(name))
	}
	if len(header) > 0 {
		t.row(header...)
	}
	return t
}

// row adds a row. A column whose cells are all empty takes no room, and a cell's further lines stay in its column.
func (t table) row(cells ...any) {
	texts := make([]string, len(cells))
	for i, cell := range cells {
		texts[i] = strings.NewReplacer("\t", " ", "\n", "\n "+strings.Repeat("\v", i)).Replace(fmt.Sprint(cell))
	}
	fmt.Fprintln(t, " "+strings.Join(texts, "\v"))
}
