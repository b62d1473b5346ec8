package origin_test

import (
	"slices"
	"strings"
	"testing"
	"unicode"

	"pupil/internal/tools/testbucket"
	"pupil/internal/zoo/origin"
	"pupil/storage/mem"
)

var (
	net    = origin.Source{Role: origin.Weights, Name: "hf://acme/net", Revision: "1", SHA256: "aa", Licence: "mit"}
	reader = origin.Source{Role: origin.Teacher, Name: "hf://acme/reader", Revision: "2", SHA256: "bb", Licence: "Apache-2.0"}
)

func with(s origin.Source, change func(*origin.Source)) origin.Source {
	change(&s)
	return s
}

func TestWithKeepsEachNetworkOnceAndWhatIsKnown(t *testing.T) {
	copied := with(origin.Nameless("a file"), func(s *origin.Source) { s.SHA256 = net.SHA256 })
	unlicensed := with(net, func(s *origin.Source) { s.Licence = origin.Unknown })
	newer := with(net, func(s *origin.Source) { s.Revision = "3" })
	for name, c := range map[string]struct{ have, more, want origin.Sources }{
		"again":                 {origin.Sources{net, reader}, origin.Sources{reader, net}, origin.Sources{net, reader}},
		"a copy without a name": {origin.Sources{copied}, origin.Sources{net}, origin.Sources{net}},
		"a licence found later": {origin.Sources{unlicensed}, origin.Sources{net, unlicensed}, origin.Sources{net}},
		"another revision":      {origin.Sources{net}, origin.Sources{newer}, origin.Sources{net, newer}},
		"two unknowns":          {origin.Sources{origin.Unrecorded}, origin.Sources{copied}, origin.Sources{origin.Unrecorded, copied}},
	} {
		if got := c.have.With(c.more...); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v", name, got)
		}
	}
	taught := origin.Sources{net, with(net, func(s *origin.Source) { s.Role = origin.Teacher })}.As(origin.SecondTeacher)
	if len(taught) != 1 || taught[0].String() != "second teacher: hf://acme/net@1; licence: mit" {
		t.Errorf("as a teacher: %v", taught)
	}
}

func TestCardLicence(t *testing.T) {
	student := origin.Source{Role: origin.Teacher, Name: origin.Unknown, Licence: origin.Inherited}
	own := with(net, func(s *origin.Source) { s.Licence = "Acme Research (v2)" })
	for want, sources := range map[string]origin.Sources{
		" ":                        {student},
		"apache-2.0 ":              {reader, student},
		"unknown ":                 {net, origin.Unrecorded},
		"other apache-2.0-and-mit": {net, reader},
		"other acme-research-v2":   {own},
	} {
		if id, name := sources.CardLicence(); id+" "+name != want {
			t.Errorf("%v has the licence %q and the name %q, want %q", sources, id, name, want)
		}
	}
}

func TestInCard(t *testing.T) {
	for card, want := range map[string]string{
		"---\nlicense: mit\n---\n":                                  "mit",
		"\ufeff---\r\nlicense: 'cc-by-nc-4.0' # ours\r\n---\r\n":    "cc-by-nc-4.0",
		"---\nlicense: other\nlicense_name: acme\n---\n":            "acme",
		"---\nlicense:\n- mit\n- gpl-3.0\ntags:\n- vision\n---\n":   "mit, gpl-3.0",
		"---\nlicense: [mit, gpl-3.0]\n---\n":                       "mit, gpl-3.0",
		"---\ndata:\n  license: mit\nlicense: null\n---\n":          "",
		"---\ntags: []\n---\nlicense: mit\n":                        "",
		"# Ours\n\nlicense: mit\n\n---\nlicense: apache-2.0\n---\n": "",
	} {
		if got := origin.InCard(card); got != want {
			t.Errorf("%q has the licence %q, want %q", card, got, want)
		}
	}
}

func TestFileAndMetadata(t *testing.T) {
	for _, sources := range []origin.Sources{{net, reader}, nil} {
		folder, metadata := mem.New(), map[string]string{}
		if err := sources.Write(t.Context(), folder, "a.pth"); err != nil {
			t.Fatal(err)
		}
		sources.Put(metadata)
		data := testbucket.Read(t, folder, origin.File)
		for _, got := range []origin.Sources{origin.Decode(data, "a.pth"), origin.Get(metadata)} {
			if got == nil || !slices.Equal(got, sources) {
				t.Errorf("%#v, want %v", got, sources)
			}
		}
		if origin.Decode(data, "b.pth") != nil || origin.Decode(data[1:], "a.pth") != nil || origin.Get(nil) != nil {
			t.Error("other weights, a damaged file or no metadata have sources")
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(`{"version":1,"weights":"a","sources":[{"name":"a\u001b[2J\nb"}]}`)
	f.Add("---\nlicense: \x1b[2J\n---\n")
	f.Fuzz(func(t *testing.T, text string) {
		shown := origin.InCard(text)
		for _, s := range origin.Decode([]byte(text), "a") {
			if shown += s.String(); s.Role == "" || s.Name == "" || s.Licence == "" {
				t.Errorf("%+v lacks a field", s)
			}
		}
		if strings.ContainsFunc(shown, unicode.IsControl) {
			t.Errorf("%q can control a terminal", shown)
		}
	})
}
