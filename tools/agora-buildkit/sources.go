// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	digest "github.com/opencontainers/go-digest"
	"github.com/tonistiigi/fsutil"
	"github.com/tonistiigi/fsutil/types"
	"golang.org/x/sys/unix"
)

const (
	// It has each file under its SHA-256, so a project's services share them.
	sourcesDir = cacheDir + "/sources"
	// Above the tool's own limit, which gives the better message.
	entriesLimit   = 1_000_000
	sourceLifetime = 30 * 24 * time.Hour
)

// sources are the local contexts of a build.
type sources struct {
	// Closed once the maps are complete, and all files are stored.
	received chan struct{}
	// Both by "CONTEXT/PATH". Children are sorted, as BuildKit demands.
	entries  map[string]entry
	children map[string][]string
}

func newSources() *sources {
	return &sources{make(chan struct{}), map[string]entry{}, map[string][]string{}}
}

func (e entry) isFile() bool {
	return e.Mode&unix.S_IFMT == unix.S_IFREG
}

// receive reads the tool's listing, and asks for the files that the cache lacks.
func (s *sources) receive(ctx context.Context, tool *toolStream) error {
	var listing []entry
	missing := []int{}
	seen := map[string]bool{}
	for now := time.Now(); ; {
		next, err := tool.readEntry()
		if err != nil {
			return err
		}
		if next.Mode == 0 {
			break
		}
		if len(listing) == entriesLimit || (next.isFile() && digest.SHA256.Validate(next.link) != nil) {
			return errors.New("the listing of the context is invalid")
		}
		// The new time keeps the file from being trimmed.
		if next.isFile() && !seen[next.link] {
			seen[next.link] = true
			if os.Chtimes(path.Join(sourcesDir, next.link), now, now) != nil {
				missing = append(missing, len(listing))
			}
		}
		listing = append(listing, next)
	}
	tool.write(map[string]any{"missing": missing})
	for _, index := range missing {
		if err := storeSource(contextReader{ctx, tool.in}, listing[index]); err != nil {
			return err
		}
	}
	for _, listed := range listing {
		name := path.Clean(listed.path)
		s.entries[name] = listed
		s.children[path.Dir(name)] = append(s.children[path.Dir(name)], name)
	}
	for _, names := range s.children {
		slices.Sort(names)
	}
	close(s.received)
	return nil
}

// contextReader stops an upload when the disk is too full.
type contextReader struct {
	ctx context.Context
	in  io.Reader
}

func (r contextReader) Read(buffer []byte) (int, error) {
	if r.ctx.Err() != nil {
		return 0, context.Cause(r.ctx)
	}
	return r.in.Read(buffer)
}

func storeSource(in io.Reader, file entry) error {
	partial, err := os.Create(path.Join(sourcesDir, "partial"))
	if err != nil {
		return err
	}
	hash := sha256.New()
	_, err = io.CopyN(io.MultiWriter(partial, hash), in, int64(file.Size))
	if err = errors.Join(err, partial.Close()); err != nil {
		return err
	}
	// The image would otherwise be noted for sources that it does not have.
	if hex.EncodeToString(hash.Sum(nil)) != file.link {
		return fmt.Errorf("%s has changed during the upload", path.Base(file.path))
	}
	return os.Rename(partial.Name(), path.Join(sourcesDir, file.link))
}

// trimSources keeps the most recently used files that fit.
func trimSources(bytesLimit int64) {
	const blockBytes = 4096
	var files []fs.FileInfo
	names, _ := os.ReadDir(sourcesDir)
	for _, name := range names {
		if info, err := name.Info(); err == nil {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, file := range files {
		if bytes := file.Size() + blockBytes; bytes <= bytesLimit && time.Since(file.ModTime()) < sourceLifetime {
			bytesLimit -= bytes
		} else {
			os.Remove(path.Join(sourcesDir, file.Name()))
		}
	}
}

// localContext shows one context to BuildKit. It is empty while BuildKit reads
// the Dockerfile, so .dockerignore, which the tool has applied, is not found.
type localContext struct {
	*sources
	name string
}

func (c localContext) Open(name string) (io.ReadCloser, error) {
	file := c.entries[path.Join(c.name, name)]
	if !file.isFile() {
		return nil, fs.ErrNotExist
	}
	return os.Open(path.Join(sourcesDir, file.link))
}

func (c localContext) Walk(_ context.Context, target string, visit fs.WalkDirFunc) error {
	select {
	case <-c.received:
	default:
		return nil
	}
	err := c.walk(path.Join(c.name, target), visit)
	if errors.Is(err, fs.SkipDir) {
		return nil
	}
	return err
}

// walk follows the rules of filepath.WalkDir, but does not visit the root.
func (c localContext) walk(name string, visit fs.WalkDirFunc) error {
	if relative, isBelow := strings.CutPrefix(name, c.name+"/"); isBelow {
		found, exists := c.entries[name]
		if !exists {
			return nil
		}
		info := &fsutil.DirEntryInfo{Stat: found.stat(relative)}
		if err := visit(relative, info, nil); errors.Is(err, fs.SkipDir) && info.IsDir() {
			return nil
		} else if err != nil {
			return err
		}
	}
	for _, child := range c.children[name] {
		if err := c.walk(child, visit); errors.Is(err, fs.SkipDir) {
			break
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (e entry) stat(name string) *types.Stat {
	mode := fs.FileMode(e.Mode).Perm()
	for bit, flag := range map[uint64]fs.FileMode{
		unix.S_ISUID: fs.ModeSetuid, unix.S_ISGID: fs.ModeSetgid, unix.S_ISVTX: fs.ModeSticky,
	} {
		if e.Mode&bit != 0 {
			mode |= flag
		}
	}
	stat := &types.Stat{Path: name, ModTime: e.ModifiedNanos}
	switch e.Mode & unix.S_IFMT {
	case unix.S_IFDIR:
		mode |= fs.ModeDir
	case unix.S_IFLNK:
		mode |= fs.ModeSymlink
		stat.Linkname, stat.Size = e.link, int64(len(e.link))
	case unix.S_IFREG:
		// BuildKit would miss an edit that keeps the size and the time. So the
		// contents choose the fraction of the second, which no layer records.
		const second = int64(time.Second)
		hash, _ := strconv.ParseInt(e.link[:15], 16, 64)
		stat.ModTime = e.ModifiedNanos/second*second + hash%second
		stat.Size = int64(e.Size)
	}
	stat.Mode = uint32(mode)
	return stat
}
