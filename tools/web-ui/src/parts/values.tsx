// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Variables often hold passwords, so their values stay off the screen until the
// user asks. A viewer never gets them: the servers hide them.
import {type ComponentChildren as Children, createContext} from "preact";
import {useContext, useState} from "preact/hooks";

const ValuesContext = createContext<[boolean, (shown: boolean) => void]>(
  [false, () => undefined]);

/** One choice for all that is within it. */
export function Values({shown = false, children}: {
  shown?: boolean, children: Children,
}) {
  return <ValuesContext.Provider value={useState(shown)}>
    {children}
  </ValuesContext.Provider>;
}

/** Gives `whole` or `masked`, and a button if they differ. */
export function useValues<T>(whole: T, masked: T): [T, Children] {
  const [shown, setShown] = useContext(ValuesContext);
  return [shown ? whole : masked,
    JSON.stringify(whole) !== JSON.stringify(masked)
    && <button type="button" onClick={() => setShown(!shown)}>
      {shown ? "Hide values" : "Show values"}
    </button>];
}

/** @param path Of `value` in a definition, such as "env.PORT". */
export function maskValue(value: unknown, path: string): unknown {
  if (typeof value !== "object" || value === null) {
    return value !== null && /(^|\.)env(ironment)?\.(?!\w+\.secret$)/.test(path)
      ? "(hidden)" : value;
  }
  return Array.isArray(value) ? value.map((one) => maskValue(one, path))
    : Object.fromEntries(Object.entries(value).map(([key, one]) =>
      [key, maskValue(one, `${path}.${key}`)]));
}

/** The indentation with any dashes, a key, and the rest. */
export const lineParts = /^([ -]*)((?:"[^"]*"|[^\s"#:]+):(?= |$))?(.*)$/s;

/** Masks YAML or indented JSON. Every character keeps its place. */
export function maskText(text: string): string {
  const stars = (part: string) => part.replace(/\S/g, "*");
  const opensMap = (rest: string) => /^ *(\{|\{?\},?)?$/.test(rest);
  let mapIndent = Infinity;
  let valueIndent = Infinity;
  return text.split("\n").map((line) => {
    const [, indent = "", key = "", rest = ""] = lineParts.exec(line) ?? [];
    if (!line.trim() || indent.length > valueIndent) {
      return stars(line);
    }
    if (!key && rest.startsWith("#")) {
      return line;
    }
    const isInside = indent.length > mapIndent;
    const isMap = !isInside && /^"?env(ironment)?"?:$/.test(key);
    // Only a secret's name is nested in a variable.
    const isSecret = valueIndent === Infinity && indent.length > mapIndent + 2
      && /^"?secret"?:$/.test(key);
    const hides = (isInside || isMap) && !opensMap(rest) && !isSecret;
    mapIndent = isMap ? indent.length : isInside ? mapIndent : Infinity;
    valueIndent = hides ? indent.length : Infinity;
    return hides ? indent + key + stars(rest) : line;
  }).join("\n");
}
