# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: make_manuals.py PROGRAMS INTO [EMULATOR...]

Writes manual pages, completions and configuration files from the programs'
--help, so that they cannot differ from it. Adds the changelog.
"""
import gzip
import pathlib
import subprocess
import sys
import textwrap

from command_tree import Command, read_command

CHANGELOG = pathlib.Path(__file__).resolve().parents[2] / "CHANGELOG.md"
NODES = ("master", "agent", "services", "discovery")
# These make no sense in a file.
NOT_SETTINGS = ("--help", "--config", "--end-with-parent")


def roff(text: str) -> str:
    return "\\&" + text.replace("\\", "\\e").replace("-", "\\-")


def describe(command: Command) -> list[str]:
    lines = [f"\\fB{roff(command.usage)}\\fR", ".PP", roff(command.summary)]
    for name, text in command.positionals:
        lines += [".TP", f"\\fI{roff(name)}\\fR", roff(text)]
    for option in command.options:
        if option.name == "--help":
            continue
        names = ", ".join(filter(None, (option.short, option.name)))
        lines += [".TP", f"\\fB{roff(names)}\\fR \\fI{roff(option.value)}\\fR",
                  roff(option.text)]
        if option.default:
            lines += [".br", roff(f"Default: {option.default}")]
        if option.variable:
            lines += [".br", roff(f"Variable: {option.variable}")]
    for note in command.notes.splitlines():
        lines += [".br" if note.startswith(" ") else ".PP", roff(note)]
    return lines


def manual(program: Command, section: int) -> bytes:
    name = program.words[0]
    lines = [f'.TH {name.upper()} {section} "" Agora', ".SH NAME",
             f"{name} \\- {program.summary}", ".SH SYNOPSIS",
             *describe(program), ".SH COMMANDS"]
    for command in list(program.walk())[1:]:
        lines += [f'.SS "{" ".join(command.words)}"', *describe(command)]
    lines += [".SH SEE ALSO", "agora(1), agorad(8), /usr/share/doc/agora", ""]
    return gzip.compress("\n".join(lines).encode(), mtime=0)


def configuration(node: Command) -> str:
    name = node.words[-1]
    packaged = {"--work-dir": f"/var/lib/agora/{name}",
                "--log-file": f"/var/log/agora/{name}/agorad.log"}
    text = (f"# The settings of agora-{name}.service, with their defaults.\n"
            "# See /usr/share/doc/agora/operating/production.md and\n"
            "# reference/settings.md. An upgrade leaves this file as it is;\n"
            f"# `agorad {name} --help` has the current defaults.\n")
    for option in node.options:
        if option.name in NOT_SETTINGS:
            continue
        about = textwrap.fill(option.text, 79, initial_indent="# ",
                              subsequent_indent="# ")
        value = option.default or option.value or "false"
        text += (f"\n{about}\n{'' if option.name in packaged else '#'}"
                 f"{option.name[2:]} = {packaged.get(option.name, value)}\n")
    return text


def main(programs: pathlib.Path, into: pathlib.Path,
         emulator: list[str]) -> None:
    files: dict[str, bytes] = {}
    for name, section in (("agora", 1), ("agorad", 8)):
        program = read_command(programs, [name], emulator)
        files[f"share/man/man{section}/{name}.{section}.gz"] = manual(
            program, section)
        for path, shell in (
                (f"bash-completion/completions/{name}", "bash"),
                (f"zsh/vendor-completions/_{name}", "zsh"),
                (f"fish/vendor_completions.d/{name}.fish", "fish")):
            files[f"share/{path}"] = subprocess.check_output(
                [*emulator, str(programs / name), "completion", shell])
    for node in NODES:
        files[f"share/agora/settings/{node}.conf"] = configuration(
            read_command(programs, ["agorad", node], emulator)).encode()
    # The packages have the manual's pages beside the changelog.
    files["share/doc/agora/CHANGELOG.md"] = CHANGELOG.read_bytes().replace(
        b"](docs/", b"](")
    for path, content in files.items():
        (into / path).parent.mkdir(parents=True, exist_ok=True)
        (into / path).write_bytes(content)


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), sys.argv[3:])
