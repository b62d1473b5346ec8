// Package labels reads which class each image has from a table: a CSV file as spreadsheets save it, a list with a name and a class a
// line, or the files that competitions and data sets come with.
package labels
