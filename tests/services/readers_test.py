# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Compares the readers with Python's, and the rules for ids with Marathon's.

AGORA_TEST_SEED is the first of 300 seeds.
"""
import json
import os
import random
import re

import yaml

from definitions_test import DefinitionTest

# agorad refuses variables that it does not know.
FIRST = int(os.environ.pop("AGORA_TEST_SEED", 0))
SEEDS = range(FIRST, FIRST + 300)
AS_YAML = {"Content-Type": "application/yaml"}
PIECES = [*"ab  \n\n\t\"'\\/#:,-?[]{}&*!|>%@`~ä€😀\xa0\x1b\r", ": ", " #", "- ",
          "---", "...", "<<", "null", "no", "1.10", "007", "1e3", "12:30",
          "2024-01-02", "//", "/*", "some longer words"]


class TextLoader(yaml.SafeLoader):
    """Keeps scalars as written, except for null."""


for kind in "bool", "int", "float", "timestamp", "merge", "value":
    TextLoader.add_constructor(f"tag:yaml.org,2002:{kind}",
                               TextLoader.construct_scalar)


def random_text(rng):
    return "".join(rng.choices(PIECES, k=rng.choice([0, 1, 1, 2, 3, 9])))


def random_number(rng):
    return (rng.choice(["", "-"]) + str(rng.randrange(10 ** rng.randrange(30)))
            + rng.choice(["", ".0", ".10", f".{rng.getrandbits(80)}"])
            + rng.choice(["", "", "e3", "E+02", "e-20"]))


def random_app(rng):
    labels = {random_text(rng): random_text(rng) for _ in range(4)}
    return {"args": ["echo", *(random_text(rng) for _ in range(4))],
            "labels": labels, "portDefinitions": [{"labels": labels}]}


def texts_of(app):
    return app["args"], app["labels"], app["portDefinitions"][0]["labels"]


def load_json(text):
    return json.loads(text, parse_int=str, parse_float=str)


def marathon_id(text):
    """The rules of Marathon's PathId for an app; None if it is refused."""
    path = []
    for part in text.split("/"):
        if part == "..":
            path = path[:-1]
        elif part not in ("", "."):
            if not all(re.fullmatch("[a-z0-9]+(-+[a-z0-9]+)*", label)
                       for label in part.split(".")):
                return None
            path.append(part)
    if path and path[-1] not in ("restart", "tasks", "versions"):
        return "/" + "/".join(path)


def for_each_seed(check):
    def test(self):
        for seed in SEEDS:
            with self.subTest(seed=seed):
                check(self, random.Random(seed))
    return test


class Readers(DefinitionTest):
    @for_each_seed
    def test_json(self, rng):
        text = json.dumps(
            {**random_app(rng), "mem": rng.uniform(1, 1e6)},
            ensure_ascii=rng.random() < 0.5, indent=rng.choice([0, 2, "\t"]),
        ).replace('"echo"', random_number(rng))
        with_commas = re.sub(r"(?=\n\s*[]}])", ",", text)
        commented = re.sub("\n", lambda _: rng.choice(
            ["", "\r\n", ' // "a",\n', "/** ] **/"]), with_commas)
        for form in text, commented:
            app = self.read(form)
            self.assertEqual(texts_of(app), texts_of(load_json(text)))
            self.assertEqual(app["mem"], json.loads(text)["mem"])

    @for_each_seed
    def test_damaged_json(self, rng):
        text = f"[{random_number(rng)}, {json.dumps(random_app(rng))}]"
        at = rng.randrange(1, len(text))
        text = (text[:at] + rng.choice(["", *'"\\,:[]{}-+.\tx'])
                + text[at + rng.randrange(2):])
        try:
            strict = re.sub(r'(?<=[]}"\d]), ?(?=[]}])', "", text)
            # This fails for half a surrogate pair.
            json.dumps(load_json(strict), ensure_ascii=False).encode()
            is_json = True
        except ValueError:
            is_json = False
        self.assertEqual(self.dry_run(text).status != 400, is_json, text)

    @for_each_seed
    def test_yaml(self, rng):
        text = yaml.safe_dump(
            random_app(rng), allow_unicode=rng.random() < 0.5,
            default_style=rng.choice([None, None, None, *"\"'|>"]),
            default_flow_style=rng.choice([None, False, False, True]),
            canonical=rng.random() < 0.05, indent=rng.randrange(2, 6),
            width=rng.choice([20, 80]), line_break=rng.choice(["\n", "\r\n"]),
            explicit_start=rng.random() < 0.3, explicit_end=rng.random() < 0.3)
        self.assertEqual(texts_of(self.read(text, headers=AS_YAML)),
                         texts_of(yaml.load(text, TextLoader)), text)

    @for_each_seed
    def test_yaml_merges_and_plain_scalars(self, rng):
        text = "cmd: date\n"
        for i, name in enumerate(["x", "y", "z", "labels"]):
            lines = [f"{key}: " + rng.choice(
                ["", "~", "No", "0x1F", "1:30", "a#b #c", random_number(rng)])
                for key in rng.choices(["a", "b", "c", "on", "'<<'"], k=3)]
            for _ in range(rng.randrange(i + 1)):
                one, other = rng.choices(range(i), k=2)
                lines.append(rng.choice(
                    [f"<<: *m{one}", f"<<: [*m{one}, *m{other}]"]))
            rng.shuffle(lines)
            text += "\n  ".join([f"{name}: &m{i}", *lines]) + "\n"
        labels = yaml.load(text, TextLoader)["labels"]
        self.assertEqual(
            self.read(text)["labels"],
            {key: value for key, value in labels.items() if value}, text)

    @for_each_seed
    def test_ids(self, rng):
        text = "".join(rng.choices(
            [*"aaab00///--._A ä", "../", "/./", "/tasks", "/restart",
             "/versions"], k=rng.randrange(7)))
        expected = marathon_id(text)
        # Its URL would be that of another app's task or version.
        if re.fullmatch(".+/(tasks|versions)/[^/]+", expected or ""):
            expected = None
        steps = self.send("POST", "/v2/apps?dryRun=true", json.dumps(
            {"id": text, "cmd": "date"})).json.get("steps")
        self.assertEqual(steps and steps[0]["actions"][0]["app"],
                         expected, text)
