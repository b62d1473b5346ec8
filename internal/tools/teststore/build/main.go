// Command build installs the stores ahead of the tests that need them, which then find them in the cache, and prints their paths.
package main

import (
	"fmt"
	"log"
	"strings"

	"pupil/internal/tools/teststore"
)

func main() {
	paths, err := teststore.Build()
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(strings.Join(paths, "\n"))
}
