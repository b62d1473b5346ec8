package labelfile

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// export is the JSON or XML that a tool writes. Its fields are paths, as at takes them.
type export struct {
	tool string

	// Below a document:
	mark    string // what only this format has
	records string // one for each picture; "" is the document
	keyed   bool   // records is an object whose keys are the pictures' names
	names   string // the names of classes, where records have their numbers

	// Below a record:
	image, class, split string
	boxes               string // what only a record with boxes or outlines has

	join func(document any) // completes the records; may be nil
}

// exports lists the known formats. The first whose mark is in a file's first documents reads it; other JSON is read as a table.
var exports = []export{
	{
		tool: "Label Studio", mark: "annotations.result.from_name annotations.result.value completions.result",
		image: "data.image data.* file_upload", class: "annotations.result.value.choices annotations.result.value.taxonomy completions.result.value.choices",
		boxes: "annotations.result.value.x annotations.result.value.points annotations.result.value.rle",
	},
	{
		tool: "Labelbox", mark: "data_row",
		image: "data_row.external_id data_row.global_key data_row.row_data",
		class: "projects.*.labels.annotations.classifications.radio_answer.name projects.*.labels.annotations.classifications.checklist_answers.name",
		boxes: "projects.*.labels.annotations.objects",
	},
	{
		tool: "Vertex AI", mark: "imageGcsUri",
		image: "imageGcsUri", class: "classificationAnnotation.displayName classificationAnnotations.displayName",
		split: "dataItemResourceLabels.*ml_use", boxes: "boundingBoxAnnotations",
	},
	{
		tool: "SageMaker Ground Truth", mark: "*-metadata.class-name *-metadata.class-map *-metadata.internal-color-map",
		image: "source-ref", class: "*-metadata.class-name *-metadata.class-map.*", boxes: "*.annotations.left *-metadata.internal-color-map",
	},
	{tool: "Azure Machine Learning", mark: "image_details", image: "image_url", class: "label", boxes: "label.label"},
	{
		tool: "Edge Impulse", mark: "files.label.type files.boundingBoxes", records: "files",
		image: "path", class: "label.label", split: "category", boxes: "boundingBoxes",
	},
	{tool: "Edge Impulse", mark: "boundingBoxes.*.x", records: "boundingBoxes", keyed: true, boxes: "x"},
	{
		tool: "CVAT", mark: "image.tag.label image.box image.polygon image.polyline image.mask image.points image.ellipse", records: "image",
		image: "name", class: "tag.label", split: "subset", boxes: "box polygon polyline mask points ellipse",
	},
	{
		tool: "Datumaro", mark: "categories.label.labels", records: "items", names: "categories.label.labels.name",
		image: "image.path id", class: "annotations.label_id", boxes: "annotations.bbox annotations.points annotations.mask_id",
	},
	{
		tool: "COCO", mark: "annotations.image_id", records: "images",
		image: "file_name", class: "annotations.category", boxes: "annotations.bbox annotations.segmentation", join: joinCOCO,
	},
	{tool: "Pascal VOC", mark: "object.bndbox", image: "filename", boxes: "object"},
	{
		tool: "VGG Image Annotator", mark: "*.file_attributes _via_img_metadata", records: "_via_img_metadata.* *",
		image: "filename", class: "file_attributes.*", boxes: "regions.shape_attributes",
	},
	{tool: "MMPreTrain", mark: "data_list.img_path", records: "data_list", names: "metainfo.classes", image: "img_path", class: "gt_label"},
	{
		tool: "FiftyOne", mark: "samples.filepath", records: "samples",
		image: "filepath", class: "*.label *.classifications.label", split: "tags", boxes: "*.detections",
	},
	{tool: "FiftyOne", mark: "labels.*", records: "labels", keyed: true, names: "classes", class: ". label", boxes: "bounding_box"},
	{
		tool: "Create ML", mark: "annotations.coordinates annotation.coordinates",
		image: "image imagefilename imageFilename", boxes: "annotations annotation",
	},
}

// joinCOCO puts annotations into their images, and the names of categories into the annotations. Without boxes this is how iNaturalist and
// camera traps are labelled.
func joinCOCO(document any) {
	id := func(v any, path string) string { return strings.Join(texts(v, path), "") }
	categories, annotations := map[string]string{}, map[string][]any{}
	for _, c := range at(document, "categories") {
		categories[id(c, "id")] = id(c, "name")
	}
	for _, a := range at(document, "annotations") {
		if object, ok := a.(map[string]any); ok {
			object["category"] = categories[id(a, "category_id")]
			annotations[id(a, "image_id")] = append(annotations[id(a, "image_id")], a)
		}
	}
	for _, image := range at(document, "images") {
		if object, ok := image.(map[string]any); ok {
			object["annotations"] = annotations[id(image, "id")]
			delete(annotations, id(image, "id"))
		}
	}
}

// readDocuments reads JSON or XML. Columns that a user names are keys of its records, whatever tool wrote them.
func readDocuments(all values, pictures *Index, c Columns) (*reading, error) {
	const patience = 10_000 // documents without a mark: pictures that nobody has labelled yet
	seen := 0
	for document, err := range all {
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(exports, func(e export) bool { return has(document, e.mark) }); i >= 0 && c.Label == "" {
			return exports[i].read(all, pictures), nil
		}
		if seen++; seen == patience {
			break
		}
	}
	rows, err := tabulate(all, seen == 1, pictures)
	if err != nil {
		return nil, err
	}
	return readSheet(rows, pictures, c)
}

var errNumber = errors.New("a class index is missing from its list of names")

func (x export) read(all values, pictures *Index) *reading {
	return &reading{index: pictures, format: x.tool, explicit: true, entries: func(yield func(entry, error) bool) {
		for document, err := range all {
			if err != nil {
				yield(entry{}, err)
				return
			}
			if x.join != nil {
				x.join(document)
			}
			names := texts(document, x.names)
			for name, record := range x.each(document) {
				if e, err := x.entry(name, record, names, pictures); !yield(e, err) || err != nil {
					return
				}
			}
		}
	}}
}

// each gives the records of a document, with their keys if they have any.
func (x export) each(document any) func(yield func(string, any) bool) {
	return func(yield func(string, any) bool) {
		records := []any{document}
		if x.records != "" {
			records = at(document, x.records)
		}
		for _, record := range records {
			object, _ := record.(map[string]any)
			if !x.keyed {
				object = map[string]any{"": record}
			}
			for _, name := range slices.Sorted(maps.Keys(object)) {
				if !yield(name, object[name]) {
					return
				}
			}
		}
	}
}

func (x export) entry(name string, record any, names []string, pictures *Index) (entry, error) {
	e := entry{name: name, classes: texts(record, x.class), boxes: has(record, x.boxes)}
	for _, candidate := range slices.Backward(texts(record, x.image)) { // the first that is found, else the first
		if e.name == "" || pictures.find(candidate) != -1 || pictures.find(e.name) == -1 {
			e.name = candidate
		}
	}
	for _, word := range texts(record, x.split) {
		if split := splitWords[strings.ToLower(word)]; split != "" {
			e.split = split
		}
	}
	for i, class := range e.classes {
		if n, err := strconv.Atoi(class); err == nil && len(names) > 0 {
			if n < 0 || n >= len(names) {
				return e, errNumber
			}
			e.classes[i] = names[n]
		}
	}
	return e, nil
}
