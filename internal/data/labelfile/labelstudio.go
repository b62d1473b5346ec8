package labelfile

import (
	"cmp"
	"encoding/base64"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"pupil/augment/filetype"
)

// This file holds how the tasks of Label Studio's exports name their images.

// LabelStudio is the name of that format.
const LabelStudio = "Label Studio"

// servedFile returns the file that Label Studio serves for the query of a URL, or "": a local file, an upload, or an object in a cloud storage.
func servedFile(query string) string {
	key, value, _ := strings.Cut(query, "=")
	switch key {
	case "d", "filepath":
		return value
	case "fileuri":
		value, _ = url.PathUnescape(value) // what is damaged names no file
		uri, _ := base64.URLEncoding.DecodeString(value)
		return url.PathEscape(string(uri))
	}
	return ""
}

// StudioImages returns the URL that an <Image> with some name shows of a task's data, or those of its pages. An export lacks the interface that would
// say so. sure reports that the task has no other images, or that their field is named like the tag.
func StudioImages(data map[string]any, tag string) (urls []string, sure bool) {
	fields := map[string][]string{}
	imageFields(fields, "", data)
	keys := slices.Sorted(maps.Keys(fields))
	alike := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		return tag == "" || !strings.Contains(Fold(key), Fold(tag)) && !strings.Contains(Fold(tag), Fold(key))
	})
	switch usual, _ := data["image"].(string); {
	case fields[tag] != nil:
		return fields[tag], true
	case len(alike) == 1 && (usual == "" || !strings.Contains("image", Fold(tag))):
		return fields[alike[0]], true
	case usual != "":
		return []string{usual}, len(keys) <= 1
	}
	return fields[cmp.Or(keys...)], len(keys) <= 1
}

// imageFields collects the URLs of images in a value by their keys.
func imageFields(fields map[string][]string, key string, v any) {
	switch v := v.(type) {
	case string:
		if filetype.Picture(v) || filetype.Picture(fromURL(v)) {
			fields[key] = append(fields[key], v)
		}
	case []any:
		for _, element := range v {
			imageFields(fields, key, element)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			imageFields(fields, strings.TrimPrefix(key+"."+name, "."), v[name])
		}
	}
}

// labelStudioRecords makes a task for each image that a task's answers are about. A task that does not tell its images apart stays as it is.
func labelStudioRecords(task any) (records []any) {
	data, results := members(task, "data"), map[string][]any{}
	for _, result := range at(labelStudioAnnotations(task), "result") {
		urls, sure := StudioImages(data, textAt(result, "to_name"))
		page, _ := strconv.Atoi(textAt(result, "item_index")) // which most lack
		if !sure || page < 0 || page >= len(urls) {
			return []any{task}
		}
		results[urls[page]] = append(results[urls[page]], result)
	}
	images := slices.Sorted(maps.Keys(results))
	if len(images) == 0 || len(images) == 1 && slices.Equal(images, texts(task, "data.image")) {
		return []any{task}
	}
	for _, image := range images {
		records = append(records, map[string]any{
			"data": map[string]any{"image": image}, "file_upload": textAt(task, "file_upload"), "annotations": map[string]any{"result": results[image]},
		})
	}
	return records
}
