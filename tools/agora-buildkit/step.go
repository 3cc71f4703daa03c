// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/containerd/containerd/v2/pkg/cap"
	specs "github.com/opencontainers/runtime-spec/specs-go"
	"golang.org/x/sys/unix"
)

const (
	// A link to this program, which BuildKit runs in place of runc.
	stepRunner = privateDir + "/runc"
	// The container's /sys, as it was before `agora-fetch build` changed it for runc.
	stepSys = privateDir + "/sys"
)

// runRunc passes a call of BuildKit on to runc, and returns the exit status.
func runRunc(arguments []string) int {
	runc := exec.Command("runc", "--rootless=true", "--root="+privateDir+"/steps")
	runc.Stdin, runc.Stdout, runc.Stderr = os.Stdin, os.Stdout, os.Stderr
	var status int
	var err error
	if at := slices.Index(arguments, "--bundle"); at > 0 && arguments[at-1] == "run" {
		bundle := arguments[at+1]
		runc.Args = slices.Concat(runc.Args, arguments[:at], []string{"--detach", "--pid-file", bundle + "/pid"}, arguments[at:])
		status, err = runStep(runc, bundle)
	} else {
		err = unix.Exec(runc.Path, append(runc.Args, arguments...), os.Environ())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "cannot run the step:", err)
		return 1
	}
	return status
}

// runStep stands in for the process namespace that a step cannot have: it adopts
// what the step leaves running, and ends that with the step.
func runStep(runc *exec.Cmd, bundle string) (int, error) {
	isOffline, err := adaptSpec(bundle + "/config.json")
	if err = errors.Join(err, unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)); err != nil {
		return 0, err
	}
	defer killChildren()
	if isOffline {
		runc.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNET}
	}
	if err := runc.Run(); err != nil {
		return 0, err
	}
	text, err := os.ReadFile(bundle + "/pid")
	for err == nil || err == unix.EINTR {
		var status unix.WaitStatus
		var ended int
		if ended, err = unix.Wait4(-1, &status, 0, nil); strconv.Itoa(ended) != string(text) {
			continue
		}
		if status.Signaled() {
			return 128 + int(status.Signal()), nil
		}
		return status.ExitStatus(), nil
	}
	return 0, err
}

// killChildren repeats until none is left, since each may leave its own.
func killChildren() {
	for {
		if _, err := unix.Wait4(-1, nil, unix.WNOHANG, nil); err == unix.ECHILD {
			return
		}
		files, _ := filepath.Glob("/proc/[0-9]*/status")
		var killed []int
		for _, file := range files {
			if status, _ := os.ReadFile(file); strings.Contains(string(status), fmt.Sprintf("\nPPid:\t%d\n", os.Getpid())) {
				if child, err := strconv.Atoi(filepath.Base(filepath.Dir(file))); err == nil && unix.Kill(child, unix.SIGKILL) == nil {
					killed = append(killed, child)
				}
			}
		}
		// A policy may have taken the capability to kill other users' processes.
		if len(killed) == 0 {
			unix.Wait4(-1, nil, 0, nil)
		}
		for _, child := range killed {
			unix.Wait4(child, nil, 0, nil)
		}
	}
}

// adaptSpec fits a step's container to the builder's. It returns whether the
// step has `--network=none`: runc would fail to bring up the loopback device of
// such a namespace, because the builder lacks CAP_NET_ADMIN.
func adaptSpec(file string) (bool, error) {
	var spec specs.Spec
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &spec)
	}
	own, capErr := cap.Current()
	if err = errors.Join(err, capErr); err != nil {
		return false, err
	}
	sets := spec.Process.Capabilities
	for _, set := range []*[]string{&sets.Bounding, &sets.Effective, &sets.Permitted} {
		*set = slices.DeleteFunc(*set, func(name string) bool { return !slices.Contains(own, name) })
	}
	// BuildKit would replace a name server on loopback by a public one.
	for i, mount := range spec.Mounts {
		if mount.Destination == "/etc/resolv.conf" && strings.HasPrefix(filepath.Base(mount.Source), "resolv") {
			spec.Mounts[i].Source = "/etc/resolv.conf"
		}
	}
	// Compilers and runtimes size themselves by these files.
	spec.Mounts = slices.Insert(spec.Mounts, 0, specs.Mount{Destination: "/sys", Type: "bind", Source: stepSys, Options: []string{"rbind"}})
	count := len(spec.Linux.Namespaces)
	spec.Linux.Namespaces = slices.DeleteFunc(spec.Linux.Namespaces, func(namespace specs.LinuxNamespace) bool {
		return namespace.Type == specs.NetworkNamespace
	})
	if text, err = json.Marshal(spec); err != nil {
		return false, err
	}
	return len(spec.Linux.Namespaces) < count, os.WriteFile(file, text, 0o644)
}
