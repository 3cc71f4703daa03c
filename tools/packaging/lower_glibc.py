# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: lower_glibc.py DIRECTORY FILE...

Lets programs and libraries for x86-64 start with glibc 2.31. A bundled C
library would not do: it could not load the machine's modules for users and
names, and /proc/self/exe would be its loader.

The loader refuses a file that asks the C library for a newer version of a
symbol, so such a file asks libagora-versions.so instead. That has the versions'
names and no code. It loads the C library, and after it libagora-fallback.so,
for the symbols that are still missing. Both are written into DIRECTORY.

If older_glibc.c lacks a symbol, this names it, and changes nothing.
"""
import ctypes
import json
import pathlib
import re
import subprocess
import sys
import tempfile

OLDEST = (2, 31)
SOURCE = pathlib.Path(__file__).resolve().with_name("older_glibc.c")
VERSIONS, FALLBACK = "libagora-versions.so", "libagora-fallback.so"
# Before 2.34, these had many of the C library's functions.
PARTS = ("libpthread.so.0", "libdl.so.2", "librt.so.1", "libresolv.so.2",
         "libc.so.6")
ENTRY_BYTES = 16
Word = str | pathlib.Path


def run(*words: Word) -> str:
    return subprocess.check_output(words, text=True)


def number_of(version: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", version)))


def symbols_of(file: str) -> set[tuple[str, str]]:
    """The C library's, as pairs of name and version."""
    return set(re.findall(r"(\w+)@@?(GLIBC_[\d.]+)",
                          run("readelf", "--wide", "--dyn-syms", file)))


def newer_names(file: str) -> set[str]:
    return {name for name, version in symbols_of(file)
            if number_of(version) > OLDEST}


def jump_to_older(name: str, known: set[tuple[str, str]]) -> str:
    """Code for a function that has only got a new version; empty for others."""
    # The resolver's functions had a prefix.
    older = [(number_of(version), f"{other}@{version}")
             for other, version in known
             if other in (name, f"__{name}") and number_of(version) <= OLDEST]
    if not older:
        return ""
    return "__asm__(%s);" % json.dumps(
        f".symver older_{name}, {max(older)[1]}\n.text\n.globl {name}\n"
        f".type {name}, @function\n{name}: jmp older_{name}@PLT")


def texts_of(name: str) -> str:
    function = ctypes.CDLL(None)[name]
    function.restype = ctypes.c_char_p
    texts = (json.dumps(text.decode()) if text else "0"
             for text in map(function, range(256)))
    return f"static const char* const {name}_texts[] = {{{', '.join(texts)}}};"


def link(output: pathlib.Path, *words: Word) -> None:
    run("cc", "-shared", "-fPIC", "-O2", "-s", "-o", output,
        f"-Wl,-soname,{output.name},--no-as-needed", *words)


def offset_of_entry(file: str, library: str) -> int:
    """Of the entry in its dynamic section that names the library."""
    head, _, *entries = run("readelf", "--dynamic", file).strip().splitlines()
    index = [f"[{library}]" in entry for entry in entries].index(True)
    return int(head.split()[4], 16) + ENTRY_BYTES * index


def redirect_versions(file: str) -> None:
    with open(file, "rb") as stream:
        stream.seek(offset_of_entry(file, "libc.so.6"))
        entry = stream.read(ENTRY_BYTES)
    run("patchelf", "--replace-needed", "libc.so.6", VERSIONS, file)
    # The C library must keep its place in the order of lookups: after jemalloc,
    # and before the loader, which in 2.31 exports a malloc of its own.
    with open(file, "r+b") as stream:
        stream.seek(offset_of_entry(file, VERSIONS))
        stream.write(entry)
    run("patchelf", "--add-needed", VERSIONS, file)


def known_symbols() -> set[tuple[str, str]]:
    return symbols_of(run("cc", "-print-file-name=libc.so.6").strip())


def jumps_for(names: set[str]) -> dict[str, str]:
    """Of the names that older_glibc.c lacks; empty if no jump will do."""
    known = known_symbols()
    written = set(re.findall(r"(?m)^(?:[A-Z_]+\(|\w[\w *]* )(\w+)(?:[(,)]| =)",
                             SOURCE.read_text()))
    return {name: jump_to_older(name, known)
            for name in sorted(names - written)}


def main(directory: pathlib.Path, files: list[str]) -> None:
    needs = {file: names for file in files if (names := newer_names(file))}
    jumps = jumps_for({"dlinfo", "dlopen"}.union(*needs.values()))
    if missing := [name for name, code in jumps.items() if not code]:
        print(f"{SOURCE.name} lacks", *missing, file=sys.stderr)
        return
    with tempfile.TemporaryDirectory() as name:
        work = pathlib.Path(name)
        (work / "generated.h").write_text("\n".join([
            *jumps.values(), *map(texts_of, (
                "sigabbrev_np", "sigdescr_np", "strerrordesc_np")), ""]))
        (work / "versions").write_text("".join(
            f"{version} {{}};\n"
            for version in sorted({v for _, v in known_symbols()})))
        link(directory / FALLBACK, f"-I{work}", SOURCE)
        link(directory / VERSIONS, f"-Wl,--version-script={work}/versions",
             *(f"-l:{part}" for part in PARTS), directory / FALLBACK)
    for file in needs:
        redirect_versions(file)


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), sys.argv[2:])
