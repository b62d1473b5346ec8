package system

import (
	"os/exec"
	"runtime"
)

// Browse opens a page in the user's browser, and returns an error where there is none. Some systems keep the caller waiting until the browser ends.
func Browse(address string) error {
	words := []string{"xdg-open", address}
	switch runtime.GOOS {
	case "darwin":
		words[0] = "open"
	case "windows":
		words = []string{"rundll32", "url.dll,FileProtocolHandler", address} // start takes & in an address for its own
	}
	cmd := exec.Command(words[0], words[1:]...)
	cmd.SysProcAttr = OwnGroup() // Ctrl-C is for the program, and not for the browser
	return cmd.Run()
}
