package labelfile

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// answer is what one field of a record says about the whole image. A field is whatever a tool lets a project have several of: questions,
// attributes or labelling jobs.
type answer struct {
	field   string
	classes []string
	guess   bool // it looks like a model's output
}

// ErrField means that the user must choose the field that has the classes.
var ErrField = errors.New("choose the classes with --label-columns")

// guessName matches the names of fields and columns that hold a model's output.
var guessName = regexp.MustCompile(`(?i)predict|pseudo|(^|[^a-z])(preds?|guess(es)?)($|[^a-z])`)

// fields maps each field of a file to whether all its answers look like a model's output.
type fields map[string]bool

func (f fields) add(a answer) {
	guess, seen := f[a.field]
	f[a.field] = (guess || !seen) && a.guess || guessName.MatchString(a.field)
}

func (f fields) names() []string { return slices.Sorted(maps.Keys(f)) }

// choose picks the only field that people filled in, or else the one that is named like a column of classes.
func (f fields) choose() (field string, notes []string, err error) {
	names := f.names()
	if len(names) == 0 {
		return "", nil, nil
	}
	candidates := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return f[name] })
	truth := slices.IndexFunc(names, func(name string) bool { return Fold(name) == "groundtruth" })
	named := (&sheet{header: candidates, image: -1, split: -1}).named(classNames)
	switch {
	case truth >= 0:
		field = names[truth]
	case len(candidates) == 0:
		return "", nil, fmt.Errorf("it seems to have only a model's predictions, in %s; to train on them, %w image,%s", Quoted(shown(names)), ErrField, names[0])
	case len(candidates) == 1 || named >= 0:
		field = candidates[max(named, 0)]
	default:
		return "", nil, fmt.Errorf("it has several kinds of labels, %s; %w, such as image,%s", Quoted(shown(candidates)), ErrField, candidates[0])
	}
	if others := slices.DeleteFunc(names, func(name string) bool { return name == field }); len(others) > 0 {
		notes = []string{fmt.Sprintf("the classes come from %.40q, not from %s; to change that, pass --label-columns image,NAME", field, Quoted(shown(others)))}
	}
	return field, notes, nil
}

// members returns the members of the objects at some paths.
func members(v any, paths string) map[string]any {
	all := map[string]any{}
	for _, v := range at(v, paths) {
		object, _ := v.(map[string]any)
		maps.Copy(all, object)
	}
	return all
}

func textAt(v any, path string) string { return strings.Join(texts(v, path), "") }

// labelStudioAnnotations skips cancelled work. An annotation that is marked as ground truth overrules the others.
func labelStudioAnnotations(task any) []any {
	annotations := slices.DeleteFunc(at(task, "annotations completions"), func(a any) bool {
		return slices.Contains(texts(a, "was_cancelled skipped"), "true")
	})
	if i := slices.IndexFunc(annotations, func(a any) bool { return textAt(a, "ground_truth") == "true" }); i >= 0 {
		annotations = annotations[i : i+1]
	}
	return annotations
}

// labelStudioAnswers skips choices about a region.
func labelStudioAnswers(task any) (found []answer) {
	for _, result := range at(labelStudioAnnotations(task), "result") {
		if !has(result, "value.x value.points value.rle") {
			found = append(found, answer{field: textAt(result, "from_name"), classes: texts(result, "value.choices value.taxonomy")})
		}
	}
	return found
}

func labelboxAnswers(row any) (found []answer) {
	for _, c := range at(row, "projects.*.labels.annotations.classifications") {
		found = append(found, answer{field: textAt(c, "name"), classes: texts(c, "radio_answer.name checklist_answers.name")})
	}
	return found
}

// sageMakerAnswers has a field for each job of a chain, except for those that drew boxes.
func sageMakerAnswers(line any) (found []answer) {
	all := members(line, ".")
	for name, metadata := range all {
		if job, ok := strings.CutSuffix(name, "-metadata"); ok && !has(all[job], "annotations image_size") {
			found = append(found, answer{field: job, classes: texts(metadata, "class-name class-map.*")})
		}
	}
	return found
}

// labelField is the field of a tag's own name, as opposed to its attributes.
const labelField = "label"

func cvatAnswers(image any) []answer {
	found := []answer{{field: labelField, classes: texts(image, "tag.label")}}
	for _, attribute := range at(image, "tag.attribute") {
		found = append(found, answer{field: textAt(attribute, "name"), classes: texts(attribute, xmlText)})
	}
	return found
}

func datumaroAnswers(item any) (found []answer) {
	for _, a := range at(item, "annotations") {
		if textAt(a, "type") != "label" {
			continue
		}
		found = append(found, answer{field: labelField, classes: texts(a, "label_id")})
		for name, value := range members(a, "attributes") {
			found = append(found, answer{field: name, classes: texts(value, ".")})
		}
	}
	return found
}

// fiftyOneAnswers takes a confidence or logits as the mark of a model, since predictions and labels have the same type.
func fiftyOneAnswers(sample any) (found []answer) {
	for name, v := range members(sample, ".") {
		if !has(v, "bounding_box points") {
			found = append(found, answer{name, texts(v, "label classifications.label"), has(v, "confidence logits classifications.confidence")})
		}
	}
	return found
}

// viaAnswers reads the attributes of a file. Checkboxes are an object such as {"cat": true}.
func viaAnswers(file any) (found []answer) {
	for name, v := range members(file, "file_attributes") {
		classes := texts(v, ".")
		for option, checked := range members(v, ".") {
			if checked == true {
				classes = append(classes, option)
			}
		}
		slices.Sort(classes)
		found = append(found, answer{field: name, classes: classes})
	}
	return found
}

// viaDocuments turns the CSV export of the VGG Image Annotator into its JSON export. It returns nil for any other table.
func viaDocuments(all rows) values {
	header := (&sheet{rows: all}).first()
	attributes, shape := slices.Index(header, "file_attributes"), slices.Index(header, "region_shape_attributes")
	if attributes < 0 || shape < 0 {
		return nil
	}
	return func(yield func(any, error) bool) {
		for row := range skip(all, 1) {
			v, ok := decodeJSON(cell(row, attributes))
			if !ok {
				yield(nil, fmt.Errorf("the file_attributes of %.200q are broken or truncated; export the annotations as JSON", row[0]))
				return
			}
			file := map[string]any{"filename": row[0], "file_attributes": v}
			if region, _ := decodeJSON(cell(row, shape)); has(region, "name") {
				file["regions"] = map[string]any{"shape_attributes": region}
			}
			if !yield(map[string]any{"file": file}, nil) {
				return
			}
		}
	}
}

// predictedAnswers has the likeliest class in a line of pupil predict --json.
func predictedAnswers(record any) []answer {
	classes := texts(record, "classes.class")
	return []answer{{field: "classes", classes: classes[:min(1, len(classes))]}}
}
