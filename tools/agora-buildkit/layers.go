// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"

	"github.com/containerd/containerd/v2/core/diff"
	"github.com/containerd/containerd/v2/core/mount"
	digest "github.com/opencontainers/go-digest"
	ocispecs "github.com/opencontainers/image-spec/specs-go/v1"
)

// agora-fetch, in a builder's container.
const fetchProgram = "/builder"

// layerApplier has agora-fetch unpack the layers of base images. A first build
// mostly waits for that, and BuildKit's own applier takes about three times as
// long. That one still gets the unusual layers, and words the errors.
type layerApplier struct {
	fallback diff.Applier
}

func (a layerApplier) Apply(ctx context.Context, blob ocispecs.Descriptor, mounts []mount.Mount, options ...diff.ApplyOpt) (ocispecs.Descriptor, error) {
	if snapshot := writableDirectory(mounts); snapshot != "" {
		// Beside the snapshot, so that a failure leaves that empty.
		staged := path.Join(path.Dir(snapshot), "staged")
		unpack := exec.CommandContext(ctx, fetchProgram, "layer", mounts[0].Type, path.Join(engineBlobs, blob.Digest.Encoded()), staged)
		if unpack.Run() == nil {
			diffID, err := os.ReadFile(staged + "/diff-id")
			err = errors.Join(err, moveEntries(staged+"/rootfs", snapshot), os.RemoveAll(staged))
			return ocispecs.Descriptor{MediaType: ocispecs.MediaTypeImageLayer, Digest: digest.Digest(diffID)}, err
		}
		if err := errors.Join(os.RemoveAll(staged), ctx.Err()); err != nil {
			return ocispecs.Descriptor{}, err
		}
	}
	return a.fallback.Apply(ctx, blob, mounts, options...)
}

// writableDirectory returns where a snapshot keeps its own files. It is empty
// for a kind of mount whose whiteouts agora-fetch cannot write.
func writableDirectory(mounts []mount.Mount) string {
	if len(mounts) != 1 {
		return ""
	}
	if mounts[0].Type == "bind" {
		return mounts[0].Source
	}
	for _, option := range mounts[0].Options {
		if upper, found := strings.CutPrefix(option, "upperdir="); found && slices.Contains(mounts[0].Options, "userxattr") {
			return upper
		}
	}
	return ""
}

// moveEntries leaves the attributes of `to` alone: BuildKit ignores those that a
// layer has for the root.
func moveEntries(from, to string) error {
	entries, err := os.ReadDir(from)
	for _, entry := range entries {
		err = errors.Join(err, os.Rename(path.Join(from, entry.Name()), path.Join(to, entry.Name())))
	}
	return err
}
