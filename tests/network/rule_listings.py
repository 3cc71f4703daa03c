# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A machine's packet rules, as the listings of iptables and nft show them."""
import re

COMMENT = re.compile(r'comment "?agora-network')
# nft cannot show the matches of these; iptables-save can.
OF_IPTABLES = re.compile(r"table ip6? (filter|nat|mangle|raw|security) ")


def listing(host):
    """The lines of each table. Counters and empty built-in chains are omitted.

    A table that iptables can no longer read is reported as such.
    """
    tables = {}
    for program in "iptables", "ip6tables":
        for line in host.shell(f"{program}-save 2>&1").splitlines():
            assert "incompatible" not in line, f"{program}: {line}"
            if line.startswith("*"):
                name = f"{program} {line[1:]}"
            elif re.match(r"-A |:\S+ (?!ACCEPT)", line):
                tables.setdefault(name, []).append(line.partition(" [")[0]
                                                   if line[0] == ":" else line)
    for table in re.findall(r"(?ms)^table .*?^}",
                            host.shell("nft -s list ruleset 2>/dev/null")):
        if not OF_IPTABLES.match(table):
            name, *lines = map(str.strip, table.splitlines())
            tables[name] = lines
    return tables


def foreign(host):
    """All but Agora's own tables, and its marked rules in others' chains."""
    kept = {name: [line for line in lines if line and not COMMENT.search(line)]
            for name, lines in listing(host).items() if " agora_" not in name}
    return {name: lines for name, lines in kept.items() if lines}


def of_agora(host):
    """Each table, rule and link that names Agora."""
    lines = [line for name, rules in listing(host).items()
             for line in (name, *rules)]
    return [line for line in lines + host.shell("ip -brief link").splitlines()
            if "agora" in line]
