// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {maskValue, useValues} from "./values";
import {Empty} from "./widgets";

/** The values in `value`, as JSON, by their path: "env.PORT", "ports[0]". */
function leaves(value: unknown, path = ""): [string, string][] {
  return typeof value !== "object" || value === null
    ? [[path, JSON.stringify(value)]]
    : Object.entries(value).flatMap(([key, inner]) => leaves(inner,
      Array.isArray(value) ? `${path}[${key}]` : path ? `${path}.${key}` : key,
    ));
}

/** An item of a dry run's `changes`. A value that is not set is null. */
export interface Change {
  kind: string;
  id: string;
  action: "create" | "update" | "delete";
  restarts: boolean;
  fields: {key: string, from: unknown, to: unknown, restarts?: boolean}[];
}

/** The scheduler's own diff, which `agora apply` shows too. */
export function Changes({of}: {of: Change[]}) {
  const [changes, toggle] = useValues(of, of.map((change) => ({...change,
    fields: change.fields.map((one) => ({...one,
      from: maskValue(one.from, one.key), to: maskValue(one.to, one.key)}))})));
  return <>{changes.map((change) => <div class="diff">
    <strong>{change.action} {change.kind} {change.id}
      {change.restarts && ": restarts its instances"}</strong>
    {change.fields.map(({key, from, to, restarts}) => {
      const note = restarts && <em> (restart)</em>;
      return <>
        {from !== null
          && <del>− {key}: {JSON.stringify(from)}{to === null && note}</del>}
        {to !== null && <ins>+ {key}: {JSON.stringify(to)}{note}</ins>}
      </>;
    })}
  </div>)}{toggle && <div class="padded">{toggle}</div>}</>;
}

/** The fields in which two definitions differ. */
export function Diff({from, to}: {from: unknown, to: unknown}) {
  const [before, after] = [new Map(leaves(from)), new Map(leaves(to))];
  const changed = [...new Set([...before.keys(), ...after.keys()])]
    .filter((path) => before.get(path) !== after.get(path)).sort();
  const lines = (one: unknown, other: unknown) => {
    const [old, now] = [new Map(leaves(one)), new Map(leaves(other))];
    return changed.map((path) => [path, old.get(path), now.get(path)]);
  };
  const [shown, toggle] = useValues(lines(from, to),
    lines(maskValue(from, ""), maskValue(to, "")));
  const sameness = JSON.stringify(to ?? "").includes('"(hidden)"')
    ? "The definitions differ at most in hidden values."
    : "The definitions are the same.";
  return !changed.length ? <Empty>{sameness}</Empty>
    : <div class="diff">{shown.map(([path, old, now]) => <>
      {old && <del>− {path}: {old}</del>}
      {now && <ins>+ {path}: {now}</ins>}
    </>)}{toggle && <p>{toggle}</p>}</div>;
}
