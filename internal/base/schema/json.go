package schema

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/base/plain"
)

// One decodes exactly one JSON value, and ignores unknown fields. Its errors name the line and the field in the file's own terms.
func One(data []byte, v any) error { return decode(data, v, json.DefaultOptionsV1()) }

// Typed decodes exactly one JSON value that a person may have typed: a field that v lacks is an error.
func Typed(data []byte, v any) error {
	return decode(data, v, jsonv2.JoinOptions(json.DefaultOptionsV1(), jsonv2.RejectUnknownMembers(true)))
}

func decode(data []byte, v any, options jsonv2.Options) error {
	data = bytes.TrimPrefix(data, []byte("\ufeff")) // charset.Unmark would link the tables of all encodings into a program that only predicts.
	err := jsonv2.Unmarshal(data, v, options)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		switch line := charset.LineAt(data, max(0, int(syntax.Offset)-1)); {
		case strings.HasPrefix(syntax.Error(), "unexpected end"):
			return fmt.Errorf("it is truncated: %w", io.ErrUnexpectedEOF)
		case strings.HasSuffix(syntax.Error(), "after top-level value"):
			return fmt.Errorf("line %d: extra data after the JSON value", line)
		default:
			return fmt.Errorf("line %d: %w", line, err)
		}
	}
	if _, ok := errors.AsType[*json.UnmarshalTypeError](err); !ok {
		return err
	}
	// That error knows only the place within a value that decodes itself. The newer kind has the place in the file.
	again := jsonv2.Unmarshal(data, reflect.New(reflect.TypeOf(v).Elem()).Interface(), options, json.ReportErrorsWithLegacySemantics(false))
	place, ok := errors.AsType[*jsonv2.SemanticError](again)
	if !ok {
		return Mistyped(err, "")
	}
	if _, inner := errors.AsType[*json.UnmarshalTypeError](place.Err); !inner {
		place.JSONPointer = ""
	}
	return fmt.Errorf("line %d: %w", charset.LineAt(data, int(place.ByteOffset)), Mistyped(err, place.JSONPointer))
}

// Mistyped rewords the error of encoding/json about a value of the wrong kind, which lies below some place. Other errors stay as they are.
func Mistyped(err error, below jsontext.Pointer) error {
	e, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return err
	}
	var field strings.Builder
	for _, key := range slices.Concat(slices.Collect(below.Tokens()), strings.FieldsFunc(e.Field, func(r rune) bool { return r == '.' })) {
		if strings.Trim(key, "0123456789") == "" {
			field.WriteString("[" + key + "]")
		} else {
			field.WriteString("." + key)
		}
	}
	kind, number, _ := strings.Cut(e.Value, " ")
	is := map[string]string{"array": "a list", "object": "an object", "string": "a text in quotes", "bool": "true or false", "number": "a number"}[kind]
	wanted := describe(e.Type)
	if kind == "number" && number != "" {
		is, wanted = number, wanted+" in the usual range"
	}
	return fmt.Errorf("%.200s is %.40s, but must be %s", plain.Text(cmp.Or(strings.TrimPrefix(field.String(), "."), "it")), cmp.Or(is, kind), wanted)
}

// describe says which JSON values a type takes.
func describe(t reflect.Type) string {
	if t == nil {
		return "of another kind"
	}
	switch v := reflect.Zero(t); {
	case t.Kind() == reflect.Pointer:
		return describe(t.Elem())
	case v.CanInt():
		return "an integer"
	case v.CanUint():
		return "an integer from 0"
	case v.CanFloat():
		return "a number"
	case t.Kind() == reflect.Bool:
		return "true or false"
	case t.Kind() == reflect.String:
		return "a text in quotes"
	case t.Kind() == reflect.Slice, t.Kind() == reflect.Array:
		return "a list"
	}
	return "an object"
}
