// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import type {Live} from "../data/live";
import type {Source} from "../data/services";
import {lineParts, maskText, useValues} from "./values";
import {Card, Loaded} from "./widgets";

/** Colors YAML or JSON line by line. Only the scheduler parses it. */
export function Yaml({text, hidden}: {text: string, hidden?: boolean}) {
  let blockIndent = Infinity;
  return <pre class="yaml padded" aria-hidden={hidden}>{
    text.split("\n").map((line) => {
      const [, indent = "", key, rest = ""] = lineParts.exec(line) ?? [];
      if (!line.trim() || indent.length > blockIndent) {
        return `${line}\n`;
      }
      blockIndent = /^ [|>][+-]?$/.test(rest) ? indent.length : Infinity;
      const tone = /^ *#/.test(rest) ? "muted" : /^ *["']/.test(rest) ? "good"
        : /^ *(-?[\d.]+|true|false|null),?$/.test(rest) ? "warn" : "";
      return <>
        {indent}<span class="busy">{key}</span><span class={tone}>{rest}</span>
        {"\n"}
      </>;
    })}</pre>;
}

export function DefinitionCard({live}: {live: Live<Source>}) {
  const whole = live.data?.yaml ?? "";
  const [text, toggle] = useValues(whole, maskText(whole));
  return <Card tools={toggle}>
    <Loaded live={live}>{() => <Yaml text={text}/>}</Loaded>
  </Card>;
}
