// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {Empty} from "./widgets";

/** The values in `value`, as JSON, by their path: "env.PORT", "ports[0]". */
function leaves(value: unknown, path = ""): [string, string][] {
  return typeof value !== "object" || value === null
    ? [[path, JSON.stringify(value)]]
    : Object.entries(value).flatMap(([key, inner]) => leaves(inner,
      Array.isArray(value) ? `${path}[${key}]` : path ? `${path}.${key}` : key,
    ));
}

/** The fields in which two definitions differ. */
export function Diff({from, to}: {from: unknown, to: unknown}) {
  const [before, after] = [new Map(leaves(from)), new Map(leaves(to))];
  const changed = [...new Set([...before.keys(), ...after.keys()])]
    .filter((path) => before.get(path) !== after.get(path)).sort();
  return !changed.length ? <Empty>The definitions are the same.</Empty>
    : <div class="diff">{changed.map((path) => <>
      {before.has(path) && <del>− {path}: {before.get(path)}</del>}
      {after.has(path) && <ins>+ {path}: {after.get(path)}</ins>}
    </>)}</div>;
}
