package newjob

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/local"
	"pupil/coordinator/recipe"
)

// ask runs a command of the worker on the job as it is, and reads its JSON. Progress may be nil.
func (m *maker) ask(ctx context.Context, r *recipe.Recipe, answer any, progress func(done, total int), args ...string) error {
	worker, err := local.WorkerBinary(m.WorkerBinary)
	if err == nil {
		err = m.write(r)
	}
	if err != nil {
		return err
	}
	var out, said bytes.Buffer
	cmd := exec.CommandContext(ctx, worker, slices.Concat(args, []string{filepath.Join(m.work, File), "--json"})...)
	cmd.Env, cmd.Stdout = local.WorkerEnvironment(), &out
	messages, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return err
	}
	for lines := bufio.NewReader(messages); err == nil; {
		var line string
		var done, total int
		line, err = lines.ReadString('\n')
		if n, _ := fmt.Sscanf(line, "%d/%d\n", &done, &total); n == 2 && progress != nil {
			progress(done, total)
		} else {
			said.WriteString(line)
		}
	}
	if err := cmd.Wait(); err != nil {
		message := strings.ReplaceAll(strings.TrimSpace(said.String()), m.work, m.Folder) // the user never sees the folder that it is made in
		return errors.New(cmp.Or(message, err.Error()))
	}
	return json.Unmarshal(out.Bytes(), answer)
}
