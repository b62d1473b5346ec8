package charset_test

import (
	"errors"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding/htmlindex"

	"pupil/internal/base/charset"
)

// animals are classes as people of many countries name them, by the encoding in which their spreadsheets save tables.
var animals = []struct{ language, encoding, names string }{
	{"French", "windows-1252", "chèvre bélier âne écureuil hérisson"},
	{"German", "windows-1252", "Bär Löwe Kühe Maultier Meerkätzchen"},
	{"Spanish", "windows-1252", "araña león águila pingüino"},
	{"Portuguese", "windows-1252", "leão avô cão pássaro"},
	{"Swedish", "windows-1252", "räv björn får älg"},
	{"Danish", "windows-1252", "ræv bjørn får"},
	{"Polish", "windows-1250", "żaba ważka pająk gołąb Łódź koń"},
	{"Czech", "windows-1250", "kočka žába kůň myš velbloud"},
	{"Hungarian", "windows-1250", "őz tyúk nyúl kecskebéka tűzlégy"},
	{"Croatian", "windows-1250", "mačka miš žaba čvorak"},
	{"Turkish", "windows-1254", "kuş balık eşek ağaçkakan"},
	{"Lithuanian", "windows-1257", "šuo katė ežys žąsis"},
	{"Russian", "windows-1251", "кошка собака лошадь Ёж"},
	{"Ukrainian", "windows-1251", "кішка їжак свиня"},
	{"Russian on Unix", "koi8-r", "Кошка Собака Лошадь"},
	{"Greek", "windows-1253", "γάτα σκύλος άλογο"},
	{"Hebrew", "windows-1255", "חתול כלב סוס"},
	{"Arabic", "windows-1256", "قطة كلب حصان"},
	{"Thai", "windows-874", "แมว สุนัข ม้า"},
	{"Japanese", "shift_jis", "ねこ いぬ 馬 ウサギ"},
	{"Chinese", "gbk", "猫 狗 马 兔子 小熊猫 鹦鹉"},
	{"Chinese of Taiwan", "big5", "貓 狗 馬 兔子 鸚鵡"},
	{"Korean", "euc-kr", "고양이 강아지 말 토끼 돼지 오리 사슴"},
}

func encoded(t *testing.T, text, encoding string) []byte {
	t.Helper()
	e, err := htmlindex.Get(encoding)
	if err != nil {
		t.Fatal(err)
	}
	data, err := e.NewEncoder().Bytes([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func table(names ...string) string {
	text := "file;class\r\n"
	for i, name := range names {
		text += string(rune('a'+i)) + ".jpg;" + name + "\r\n"
	}
	return text
}

// No table is misread in silence, however few classes it has: its text is right, or Text names the right encoding, or it is refused.
func TestTablesOfManyCountries(t *testing.T) {
	for _, a := range animals {
		names := strings.Fields(a.names)
		for from := range names {
			for to := from + 1; to <= len(names); to++ {
				want := table(names[from:to]...)
				data := encoded(t, want, a.encoding)
				if utf8.Valid(data) { // "猫" in GBK is "è" in UTF-8
					continue
				}
				got, err := charset.Read(data, "")
				switch {
				case err == nil && string(got.Content) == want:
				case to-from == len(names) && a.language != "Hebrew":
					t.Errorf("%s: all together are read as %q in %s; %v", a.language, got.Reading, got.Encoding, err)
				case errors.Is(err, charset.ErrEncoding), err == nil && strings.Contains(got.Others, a.encoding):
				default:
					t.Errorf("%s, %v: %q in %s, others %s; %v", a.language, names[from:to], got.Reading, got.Encoding, got.Others, err)
				}
				if named, err := charset.Read(data, a.encoding); err != nil || string(named.Content) != want {
					t.Errorf("%s by name: %q, %v", a.language, named.Content, err)
				}
			}
		}
	}
}

func TestRead(t *testing.T) {
	for name, tt := range map[string]struct{ data, encoding, content, taken, reading, others string }{
		"UTF-8":                 {data: "café", content: "café"},
		"a mark counts first":   {data: "\xef\xbb\xbfcafé", encoding: "windows-1250", content: "café"},
		"UTF-16 without a mark": {data: "c\x00a\x00f\x00\xe9\x00", content: "café"},
		"the same, high first":  {data: "\x00c\x00a\x00f\x00\xe9", content: "café"},
		"by name":               {data: "caf\xe9", encoding: "latin1", content: "café", taken: "latin1"},
		"the same everywhere":   {data: "caf\xe9", content: "café", taken: "windows-1252", reading: "café"},
		"two that make sense": {
			data: "chat,ch\xe8vre", content: "chat,chèvre", taken: "windows-1252", reading: "chèvre", others: `"chčvre" in windows-1250`,
		},
		"in part": {data: "Gänse,Füchse,Löwen,Bär,K\xe4fer", content: "Gänse,Füchse,Löwen,Bär,Käfer", taken: "windows-1252", reading: "Käfer"},
		"units": {
			data: "H\xf6he in cm\xb2,25 \xb0C,30 \xb5m,5 \x80", content: "Höhe in cm²,25 °C,30 µm,5 €", taken: "windows-1252", reading: "Höhe in cm²",
		},
	} {
		got, err := charset.Read([]byte(tt.data), tt.encoding)
		if err != nil || string(got.Content) != tt.content || got.Encoding != tt.taken || got.Reading != tt.reading || got.Others != tt.others {
			t.Errorf("%s: %q, %+v, %v", name, got.Content, got, err)
		}
	}
	for _, tt := range [][3]string{
		{"ch\x8fvre", "", "not UTF-8"}, {"a\nb\x81", "windows-1250", "line 2 has bytes that are invalid"}, {"a", "latin9000", `unknown encoding "latin9000"`},
	} {
		if got, err := charset.Read([]byte(tt[0]), tt[1]); err == nil || !strings.Contains(err.Error(), tt[2]) {
			t.Errorf("%q: %+v, %v", tt[0], got, err)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, a := range animals {
		e, err := htmlindex.Get(a.encoding)
		if err != nil {
			f.Fatal(err)
		}
		data, err := e.NewEncoder().Bytes([]byte(a.names))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data, "")
		f.Add(data, a.encoding)
	}
	f.Fuzz(func(t *testing.T, data []byte, encoding string) {
		if got, err := charset.Read(data, encoding); err == nil && !utf8.Valid(got.Content) {
			t.Errorf("%q is not made UTF-8", data)
		}
	})
}

// Names of files are read together: one alone may reveal too little.
func TestNames(t *testing.T) {
	for name, tt := range map[string]struct {
		raw   []string
		inDOS bool
		want  string
		note  string
	}{
		"all UTF-8":           {[]string{"Łódź/1.jpg", "a.jpg"}, true, "Łódź/1.jpg a.jpg", ""},
		"an old disk":         {[]string{"caf\xe9/1.jpg", "b/é.jpg"}, false, "café/1.jpg b/é.jpg", `windows-1252 ("café")`},
		"one of Poland":       {[]string{"\xa3\xf3d\x9f/1.jpg", "Gda\xf1sk/1.jpg"}, false, "Łódź/1.jpg Gdańsk/1.jpg", `windows-1250 ("Łódź")`},
		"an archive from DOS": {[]string{"B\x84r/1.jpg", "K\x81he/1.jpg"}, true, "Bär/1.jpg Kühe/1.jpg", `ibm850 ("Bär")`},
		"unpacked without it": {[]string{"M\x84dchen/1.jpg", "Jungen/1.jpg"}, false, "Mädchen/1.jpg Jungen/1.jpg", `ibm850 ("Mädchen")`},
		"one of Poland's":     {[]string{"\x9d\xa2d\xab/1.jpg", "Gda\xe4sk/1.jpg"}, true, "Łódź/1.jpg Gdańsk/1.jpg", `ibm852 ("Łódź")`},
		"one of Russia":       {[]string{"\xaa\xae\xe8\xaa\xa0/1.jpg", "\xe1\xae\xa1\xa0\xaa\xa0/1.jpg"}, true, "кошка/1.jpg собака/1.jpg", `ibm866 ("кошка")`},
		"one of Japan":        {[]string{"\x82\xcb\x82\xb1/1.jpg", "\x94\x4c/1.jpg"}, true, "ねこ/1.jpg 猫/1.jpg", `shift_jis ("ねこ")`},
	} {
		got, taken := charset.Names(tt.raw, tt.inDOS)
		note := ""
		if taken.Encoding != "" {
			note = taken.String()
		}
		if strings.Join(got, " ") != tt.want || !strings.HasPrefix(note, tt.note) || (note == "") != (tt.note == "") {
			t.Errorf("%s: %q, %s", name, got, note)
		}
	}
}
