package tokenizer

import (
	"errors"
	"fmt"
	"math"

	"google.golang.org/protobuf/encoding/protowire"
)

// The types of a piece in sentencepiece_model.proto, which also has the numbers of the fields below.
const (
	normalPiece      = 1
	unknownPiece     = 2
	userDefinedPiece = 4
)

// maxPiece bounds the bytes of a piece, and so the work for each character. SentencePiece's trainer stops at 512 characters.
const maxPiece = 2048

// parseUnigram reads a spiece.model.
func parseUnigram(data []byte) (*unigram, error) {
	model, err := parseMessage(data)
	if err != nil {
		return nil, broken(piecesFile, err)
	}
	trainer, err1 := parseMessage(model.bytes(2))
	normalizer, err2 := parseMessage(model.bytes(3))
	characters, err3 := parseCharMap(normalizer.bytes(2))
	u := &unigram{characters: characters, ids: map[string]int{}, unknown: -1}
	if err := errors.Join(err1, err2, err3, u.addPieces(model[1])); err != nil {
		return nil, broken(piecesFile, err)
	}
	if len(trainer) == 0 || len(normalizer) == 0 {
		return nil, broken(piecesFile, errors.New("it ends before its settings"))
	}
	if what := u.unsupported(trainer, normalizer); what != "" {
		return nil, fmt.Errorf("%s: a SentencePiece model with %s is not supported, only one like SigLIP's", piecesFile, what)
	}
	if trainer.number(35, 0) != 0 { // byte_fallback
		for b := range 256 {
			id, ok := u.ids[fmt.Sprintf("<0x%02X>", b)]
			if !ok {
				return nil, broken(piecesFile, fmt.Errorf("it has no piece for the byte %#02x", b))
			}
			u.bytes = append(u.bytes, id)
		}
	}
	return u, nil
}

func (u *unigram) addPieces(fields []field) error {
	for id, f := range fields {
		m, err := parseMessage(f.bytes)
		if err != nil {
			return fmt.Errorf("piece %d: %w", id, err)
		}
		text, p := string(m.bytes(1)), piece{score: math.Float32frombits(uint32(m.number(2, 0))), kind: m.number(3, normalPiece)}
		if _, twice := u.ids[text]; twice || text == "" || len(text) > maxPiece {
			return fmt.Errorf("piece %d is empty, too long or repeated", id)
		}
		u.ids[text], u.pieces = id, append(u.pieces, p)
		switch p.kind {
		case normalPiece:
			u.longest, u.lowest = max(u.longest, len(text)), min(u.lowest, p.score)
		case unknownPiece:
			u.unknown = id
		}
	}
	if u.unknown < 0 {
		return errors.New("it has no piece for unknown tokens")
	}
	return nil
}

// unsupported names the first setting that encode does not implement.
func (u *unigram) unsupported(trainer, normalizer message) string {
	switch {
	case trainer.number(3, 1) != 1:
		return "a model_type other than unigram"
	case trainer.number(24, 0) != 0:
		return "treat_whitespace_as_suffix"
	case normalizer.number(3, 1) == 0, normalizer.number(4, 1) == 0, normalizer.number(5, 1) == 0:
		return "add_dummy_prefix, remove_extra_whitespaces or escape_whitespaces turned off"
	}
	for _, p := range u.pieces {
		if p.kind == userDefinedPiece {
			return "user_defined_symbols"
		}
	}
	return ""
}

// message has the fields of a protocol buffer by their numbers.
type message map[protowire.Number][]field

type field struct {
	number uint64
	bytes  []byte
}

func parseMessage(data []byte) (message, error) {
	m := message{}
	for len(data) > 0 {
		number, kind, size := protowire.ConsumeField(data)
		if size < 0 {
			return nil, protowire.ParseError(size)
		}
		_, _, tag := protowire.ConsumeTag(data)
		var f field
		switch value := data[tag:size]; kind {
		case protowire.VarintType:
			f.number, _ = protowire.ConsumeVarint(value)
		case protowire.Fixed32Type:
			bits, _ := protowire.ConsumeFixed32(value)
			f.number = uint64(bits)
		case protowire.BytesType:
			f.bytes, _ = protowire.ConsumeBytes(value)
		}
		m[number], data = append(m[number], f), data[size:]
	}
	return m, nil
}

func (m message) number(n protowire.Number, otherwise uint64) uint64 {
	if all := m[n]; len(all) > 0 {
		return all[len(all)-1].number
	}
	return otherwise
}

func (m message) bytes(n protowire.Number) []byte {
	if all := m[n]; len(all) > 0 {
		return all[len(all)-1].bytes
	}
	return nil
}
