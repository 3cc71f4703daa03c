// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"sync"
)

const (
	messageBytesLimit = 32 << 20
	pathBytesLimit    = 4096
)

// request is the tool's first message.
type request struct {
	Name string
	// Nil if a remote context has it.
	Dockerfile *string
	// The options of BuildKit's Dockerfile frontend.
	Options map[string]string
	// The names of the local contexts.
	Contexts []string
	// Of the builder's task: "bridge", "host" or "none".
	Network string
	// Whether to ask the registries about base images that the cache has.
	Pull    bool
	Secrets map[string][]byte
}

func (r request) check() error {
	if r.Options == nil {
		return errors.New("the agent is of a later release than `agora`; upgrade that")
	}
	return nil
}

// entry is a file, directory or link of a listing; see files::tree_entry.
type entry struct {
	entryHeader
	path string
	// The target of a link, or the SHA-256 of a file.
	link string
}

type entryHeader struct {
	Mode, UID, GID, Size uint64
	ModifiedNanos        int64
	PathBytes, LinkBytes uint64
}

// toolStream is the connection to `agora up`. Any goroutine may write.
type toolStream struct {
	in    *bufio.Reader
	out   io.Writer
	mutex sync.Mutex
}

func newToolStream(in io.Reader, out io.Writer) *toolStream {
	return &toolStream{in: bufio.NewReaderSize(in, 256<<10), out: out}
}

// write reports no error: the reader notices that the tool is gone.
func (t *toolStream) write(message any) {
	text, _ := json.Marshal(message)
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.out.Write(append(binary.LittleEndian.AppendUint32(nil, uint32(len(text))), text...))
}

func (t *toolStream) read(message any) error {
	var size uint32
	if err := binary.Read(t.in, binary.LittleEndian, &size); err != nil {
		return err
	}
	return json.NewDecoder(io.LimitReader(t.in, min(int64(size), messageBytesLimit))).Decode(message)
}

// readEntry returns one with the mode 0 at the end of the listing.
func (t *toolStream) readEntry() (entry, error) {
	var header entryHeader
	if err := binary.Read(t.in, binary.LittleEndian, &header); err != nil {
		return entry{}, err
	}
	if max(header.PathBytes, header.LinkBytes) > pathBytesLimit {
		return entry{}, errors.New("a path of the context is too long")
	}
	text := make([]byte, header.PathBytes+header.LinkBytes)
	_, err := io.ReadFull(t.in, text)
	return entry{header, string(text[:header.PathBytes]), string(text[header.PathBytes:])}, err
}

// drain returns when the tool has closed the stream.
func (t *toolStream) drain() {
	io.Copy(io.Discard, t.in)
}
