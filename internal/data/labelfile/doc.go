// Package labelfile reads which class each image has from a label file: a table as spreadsheets save it (CSV or .xlsx), a list with a name and a
// class on each line, or the JSON or XML that a labelling tool exports.
//
// Every format becomes a sequence of entries: an image's name, its classes and its split. Tables have their columns found (sheet.go), and
// the exports of known tools are a list of paths (exports.go). Of several fields with classes, one is chosen (fields.go). [Read] then
// matches the entries with the images (index.go), and refuses labels that are not classes (task.go).
//
// With [Columns.Task], other columns are chosen (sheet_targets.go, marks.go), and the entries become targets (tags.go, numbers.go).
package labelfile
