# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Completions for bash, zsh and fish.

Each finds the command by the words so far that name one, and offers its
subcommands, its options and the program's, or else files.
"""
from shlex import quote

from command_tree import Command, Option


def options_of(program: Command, command: Command) -> list[Option]:
    return list({option.name: option
                 for option in program.options + command.options}.values())


def path_pattern(program: Command) -> str:
    return "|".join(quote(" ".join(each.words)) for each in program.walk())


def bash(program: Command) -> str:
    name = program.words[0]
    commands = choices = ""
    for command in program.walk():
        path = " ".join(command.words)
        options = options_of(program, command)
        commands += (
            f"    {quote(path)}) "
            f"below={quote(' '.join(c.words[-1] for c in command.children))} "
            f"options={quote(' '.join(o.name for o in options))} ;;\n")
        for option in filter(Option.choices, options):
            choices += (f"    {quote(f'{path} {option.name}')}) "
                        f"below={quote(' '.join(option.choices()))} ;;\n")
    return f"""_{name}() {{
  local at={name} word below options
  for word in "${{COMP_WORDS[@]:1:COMP_CWORD-1}}"; do
    case "$at $word" in {path_pattern(program)}) at+=" $word" ;; esac
  done
  case $at in
{commands}  esac
  case "$at $3" in
{choices}  esac
  [[ $2 != -* ]] || below=$options
  mapfile -t COMPREPLY < <(compgen -W "$below" -- "$2")
}}
complete -o default -F _{name} {name}
"""


def zsh(program: Command) -> str:
    name = program.words[0]
    commands = choices = ""
    for command in program.walk():
        path = " ".join(command.words)
        options = options_of(program, command)
        below = (f"{c.words[-1]}:{c.summary}" for c in command.children)
        flags = (f"{option.name}:{option.text}" for option in options)
        commands += (f"  {quote(path)}) below=({' '.join(map(quote, below))}) "
                     f"flags=({' '.join(map(quote, flags))}) ;;\n")
        for option in filter(Option.choices, options):
            choices += (f"  {quote(f'{path} {option.name}')}) "
                        f"below=({' '.join(option.choices())}) ;;\n")
    return f"""#compdef {name}
local at={name} word below flags
for word in $words[2,CURRENT-1]; do
  case "$at $word" in {path_pattern(program)}) at+=" $word" ;; esac
done
case $at in
{commands}esac
case "$at $words[CURRENT-1]" in
{choices}esac
[[ $PREFIX != -* ]] || below=($flags)
_describe {name} below || _files
"""


def fish(program: Command) -> str:
    name = program.words[0]
    paths = " ".join(quote(" ".join(each.words)) for each in program.walk())
    text = f"""function __{name}_is_at
  set -l at {name}
  for word in (commandline -opc)[2..]
    contains -- "$at $word" {paths}; and set at "$at $word"
  end
  test "$at" = "$argv"
end
"""
    for command in program.walk():
        start = (f"complete -c {name} "
                 f"-n '__{name}_is_at {' '.join(command.words)}'")
        for child in command.children:
            text += (f"{start} -f -a {child.words[-1]} "
                     f"-d {quote(child.summary)}\n")
        for option in options_of(program, command):
            value = (f"-x -a '{' '.join(option.choices())}'" if option.choices()
                     else "-r" if option.value else "")
            text += (f"{start} -l {option.name[2:]} {value} "
                     f"-d {quote(option.text)}\n")
    return text
