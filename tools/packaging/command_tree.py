# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The commands and options of a program, read from its --help."""
import dataclasses
import pathlib
import re
import subprocess
from collections.abc import Iterator, Sequence

# The column in which descriptions begin.
TEXT_COLUMN = 38
OPTION = re.compile(
    r"(?:(?P<short>-\w),)?(?P<name>--[\w-]+)(?: (?P<value>\S+))?"
    r"(?: \((?P<default>.*)\))?")


@dataclasses.dataclass
class Option:
    name: str
    short: str
    # As in "HOST:PORT"; empty for a flag.
    value: str
    default: str
    text: str
    variable: str


@dataclasses.dataclass
class Command:
    # As in ["agora", "app", "deploy"].
    words: list[str]
    summary: str
    usage: str
    options: list[Option]
    positionals: list[tuple[str, str]]
    children: list["Command"]
    notes: str

    def walk(self) -> Iterator["Command"]:
        yield self
        for child in self.children:
            yield from child.walk()


def rows_of(section: str) -> list[tuple[str, str]]:
    rows: list[tuple[str, str]] = []
    for line in section.splitlines():
        if line.startswith(" " * TEXT_COLUMN):
            rows[-1] = rows[-1][0], f"{rows[-1][1]} {line.strip()}".strip()
        elif re.match(r"  (\S+( \S+)?( \(.*\))?)$", line):
            # Its description is on the next line.
            rows.append((line.strip(), ""))
        else:
            rows.append((line[:TEXT_COLUMN].strip(), line[TEXT_COLUMN:]))
    return rows


def read_option(head: str, text: str) -> Option:
    found = OPTION.fullmatch(head)
    if not found:
        raise ValueError(f"cannot read the option {head!r}")
    text, *variable = re.split(r" \[(AGORA_\w+)\]$", text)
    return Option(**found.groupdict(""), text=text, variable="".join(variable))


def read_command(programs: pathlib.Path, words: list[str],
                 emulator: Sequence[str] = ()) -> Command:
    head, *blocks = subprocess.run(
        [*emulator, str(programs / words[0]), *(words[1:] or ["--all"]),
         "--help"], text=True,
        check=True, stdout=subprocess.PIPE).stdout.strip().split("\n\n")
    summary, usage = head.split("\nUsage: ")
    sections = {}
    notes = []
    names: list[str] = []
    for block in blocks:
        title, _, rows = block.partition(":\n")
        if title in ("Options", "Positionals"):
            sections[title] = rows_of(rows)
        elif title.endswith("commands"):
            names += [row.split()[0] for row in rows.splitlines()]
        else:
            notes.append(block)
    return Command(
        words, summary, usage,
        [read_option(*row) for row in sections["Options"]],
        sections.get("Positionals", []),
        [read_command(programs, [*words, name], emulator) for name in names],
        "\n".join(notes))
