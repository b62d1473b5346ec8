package labelfile

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/data/splitname"
)

// export is the JSON or XML that a tool writes. Its fields are paths, as at takes them.
type export struct {
	tool string

	// Below a document:
	mark    string // what only this format has
	records string // one for each image; "" is the document
	keyed   bool   // records is an object whose keys are the images' names
	names   string // the names of classes, where records have their numbers

	// Below a record:
	image, class, split string
	boxes               string // what only a record with boxes or outlines has

	answers func(record any) []answer // replaces class where a record has several fields, or classes apart from its boxes
	batches bool                      // fields that never share a record are batches of the same work
	guessed bool                      // a model has written it
	typed   bool                      // the answers may be free text
	skipped func(record any) bool     // whether nobody has labelled it, as opposed to finding no tag; may be nil
	join    func(document any)        // completes the records; may be nil
	divide  func(document any) []any  // replaces records; may be nil
}

// exports lists the known formats. The first whose mark is in a file's first documents reads it; other JSON is read as a table.
var exports = []export{
	{
		tool: LabelStudio, mark: "annotations.result.from_name annotations.result.value completions.result",
		image: "data.image data.* file_upload", answers: labelStudioAnswers, divide: labelStudioRecords,
		skipped: func(task any) bool { return len(labelStudioAnnotations(task)) == 0 },
		boxes:   "annotations.result.value.x annotations.result.value.points annotations.result.value.rle",
	},
	{
		tool: "Labelbox", mark: "data_row",
		image:   "data_row.external_id data_row.global_key data_row.row_data",
		answers: labelboxAnswers,
		skipped: func(row any) bool { return !has(row, "projects.*.labels") },
		boxes:   "projects.*.labels.annotations.objects",
	},
	{
		tool: "Vertex AI", mark: "imageGcsUri",
		image: "imageGcsUri", class: "classificationAnnotation.displayName classificationAnnotations.displayName",
		split: "dataItemResourceLabels.*ml_use", boxes: "boundingBoxAnnotations",
	},
	{
		tool: "SageMaker Ground Truth", mark: "*-metadata.class-name *-metadata.class-map *-metadata.internal-color-map",
		image: "source-ref", answers: sageMakerAnswers, batches: true, boxes: "*.annotations.left *-metadata.internal-color-map",
	},
	{tool: "Azure Machine Learning", mark: "image_details", image: "image_url", class: "label", boxes: "label.label"},
	{
		tool: "Edge Impulse", mark: "files.label.type files.boundingBoxes", records: "files",
		image: "path", class: "label.label", split: "category", boxes: "boundingBoxes",
	},
	{tool: "Edge Impulse", mark: "boundingBoxes.*.x", records: "boundingBoxes", keyed: true, boxes: "x"},
	{
		tool: "CVAT", mark: "image.tag.label image.box image.polygon image.polyline image.mask image.points image.ellipse image.cuboid image.skeleton",
		records: "image", image: "name", answers: cvatAnswers, split: "subset", boxes: "box polygon polyline mask points ellipse cuboid skeleton",
	},
	{
		tool: "Datumaro", mark: "categories.label.labels", records: "items", names: "categories.label.labels.name",
		image: "image.path id", answers: datumaroAnswers, boxes: "annotations.bbox annotations.points annotations.mask_id annotations.rle",
	},
	{
		tool: "COCO", mark: "annotations.image_id images.coco_url", records: "images",
		image: "file_name", class: "annotations.category", boxes: "annotations.bbox annotations.segmentation", join: joinCOCO,
	},
	{tool: "Pascal VOC", mark: "object.bndbox", image: "filename", boxes: "object"},
	{
		tool: "VGG Image Annotator", mark: "*.file_attributes _via_img_metadata", records: "_via_img_metadata.* *",
		image: "filename", answers: viaAnswers, typed: true, boxes: "regions.shape_attributes regions.*.shape_attributes",
	},
	{tool: "pupil predict", mark: "classes.probability", image: "name", answers: predictedAnswers, guessed: true},
	{tool: "MMPreTrain", mark: "data_list.img_path", records: "data_list", names: "metainfo.classes", image: "img_path", class: "gt_label"},
	{
		tool: "FiftyOne", mark: "samples.filepath", records: "samples",
		image: "filepath", answers: fiftyOneAnswers, split: "tags", boxes: "*.detections *.polylines *.keypoints *.bounding_box *.mask *.mask_path",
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
	categories, annotations := map[string]string{}, map[string][]any{}
	for _, c := range at(document, "categories") {
		categories[textAt(c, "id")] = textAt(c, "name")
	}
	for _, a := range at(document, "annotations") {
		if object, ok := a.(map[string]any); ok {
			object["category"] = categories[textAt(a, "category_id")]
			annotations[textAt(a, "image_id")] = append(annotations[textAt(a, "image_id")], a)
		}
	}
	for _, image := range at(document, "images") {
		if object, ok := image.(map[string]any); ok {
			object["annotations"] = annotations[textAt(image, "id")]
			delete(annotations, textAt(image, "id"))
		}
	}
}

// readDocuments reads JSON or XML. A column that a user names is a field of a known export, or else a key of the records.
func readDocuments(all values, images *Index, c Columns) (*reading, error) {
	const patience = 10_000 // documents without a mark: images that nobody has labelled yet
	seen := 0
	var unknown error // the export has no such field
	for document, err := range all {
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(exports, func(e export) bool { return has(document, e.mark) }); i >= 0 && unknown == nil {
			r, err := exports[i].read(all, images, c.Label)
			if c.Label == "" || err == nil {
				return r, err
			}
			unknown = err
		}
		if seen++; seen == patience {
			break
		}
	}
	var r *reading
	rows, err := tabulate(all, seen == 1, images)
	if err == nil {
		r, err = readSheet(rows, new(int), images, c)
	}
	if err != nil && unknown != nil {
		return nil, unknown
	}
	return r, err
}

var errNumber = errors.New("a class index is missing from its list of names")

// fields lists the fields that have a class for any image.
func (x export) fields(all values) (fields, error) {
	found, shared := fields{}, false
	if x.answers == nil {
		return found, nil
	}
	for document, err := range all {
		if err != nil {
			return nil, err
		}
		for _, record := range x.each(document) {
			answers := x.answers(record)
			shared = shared || len(answers) > 1
			for _, a := range answers {
				if slices.ContainsFunc(a.classes, func(class string) bool { return class != "" }) {
					found.add(a)
				}
			}
		}
	}
	if x.batches && !shared {
		clear(found)
	}
	return found, nil
}

// read takes the classes from a field; "" chooses one.
func (x export) read(all values, images *Index, field string) (*reading, error) {
	found, err := x.fields(all)
	if err != nil {
		return nil, err
	}
	r := &reading{index: images, format: x.tool, explicit: !x.guessed, guess: x.guessed, wholeImage: x.answers != nil, declared: x.answers != nil && !x.typed}
	names := found.names()
	switch i := slices.IndexFunc(names, func(name string) bool { return key(name) == key(field) }); {
	case field == "":
		field, r.notes, err = found.choose()
	case i >= 0:
		field = names[i]
	case len(names) == 0:
		err = fmt.Errorf("this export of %s has no field %q; leave out --label-columns", x.tool, field)
	default:
		err = fmt.Errorf("it has no field %q, only %s; %w, such as image,%s", field, Quoted(shown(names)), ErrField, names[0])
	}
	if err != nil {
		return nil, err
	}
	if len(names) > 1 {
		r.format += fmt.Sprintf(", field %.40q", field)
	}
	r.entries = x.entries(all, images, field)
	return r, nil
}

func (x export) entries(all values, images *Index, field string) iter.Seq2[entry, error] {
	return func(yield func(entry, error) bool) {
		for document, err := range all {
			if err != nil {
				yield(entry{}, err)
				return
			}
			if x.join != nil {
				x.join(document)
			}
			var names []string
			if field == "" || field == labelField {
				names = texts(document, x.names)
			}
			for name, record := range x.each(document) {
				if e, err := x.entry(name, field, record, names, images); !yield(e, err) || err != nil {
					return
				}
			}
		}
	}
}

// each gives the records of a document, with their keys if they have any.
func (x export) each(document any) func(yield func(string, any) bool) {
	return func(yield func(string, any) bool) {
		records := []any{document}
		if x.records != "" {
			records = at(document, x.records)
		} else if x.divide != nil {
			records = x.divide(document)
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

func (x export) entry(name, field string, record any, names []string, images *Index) (entry, error) {
	e := entry{name: name, classes: texts(record, x.class), boxes: has(record, x.boxes), skipped: x.skipped != nil && x.skipped(record)}
	if x.answers != nil {
		for _, a := range x.answers(record) {
			if a.field == field || field == "" {
				e.classes = append(e.classes, a.classes...)
			}
		}
	}
	for _, candidate := range slices.Backward(texts(record, x.image)) { // the first that is found, else the first
		if e.name == "" || images.has(candidate) || !images.has(e.name) {
			e.name = candidate
		}
	}
	for _, word := range texts(record, x.split) {
		if splitname.Is(word) {
			e.split, _ = splitname.Of(word)
		}
		if images.paths.HasFolder(word) && !strings.ContainsAny(e.name, `/\`) { // CVAT has a folder for each subset
			e.subset = word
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
