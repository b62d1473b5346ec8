package pickle_test

import (
	"fmt"

	"pupil/internal/zoo/pickle"
)

// pickle.dumps({"name": b"caf\xe9", "run": os.system("true")}, protocol=2), if the call were not carried out first.
func ExampleMachine() {
	m := pickle.Machine{Data: []byte("\x80\x02}(X\x04\x00\x00\x00namec_codecs\nencode\nX\x05\x00\x00\x00caf\xc3\xa9X\x06\x00\x00\x00latin1\x86R" +
		"X\x03\x00\x00\x00runcos\nsystem\nX\x04\x00\x00\x00true\x85Ru.")}
	v, err := m.Read()
	if err != nil {
		fmt.Println(err)
		return
	}
	d := v.(*pickle.Dict)
	call := d.Get("run").(*pickle.Object)
	fmt.Printf("%q %s%v", d.Get("name"), call.Class, call.Args)
	// Output: "caf\xe9" os.system[true]
}
