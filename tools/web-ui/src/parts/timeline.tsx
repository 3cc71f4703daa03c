// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {type Run, runState, type Timed} from "../data/jobs";
import {dateTime, duration} from "../format";
import {link} from "../route";
import {toneOf} from "./widgets";

function endOf({endedAt}: Timed): number {
  return endedAt ? Date.parse(endedAt) : Date.now();
}

export function took(one: Timed): string {
  return one.startedAt ? duration(endOf(one) - Date.parse(one.startedAt)) : "–";
}

/** Times that passed during downtime are recorded later than they belong. */
function spanOf(run: Run): [number, number] {
  const planned = Date.parse(run.plannedAt);
  return run.state === "SKIPPED" && run.trigger === "SCHEDULE"
    ? [planned, planned]
    : [Date.parse(run.startedAt ?? run.createdAt ?? run.plannedAt), endOf(run)];
}

/** A lane for each job, with a bar for each of its runs. */
export function Timeline({framework, runs}: {framework: string, runs: Run[]}) {
  const times = runs.flatMap(spanOf);
  const [from, to] = [Math.min(...times), Math.max(...times)];
  const percent = (length: number) => `${100 * length / (to - from || 1)}%`;
  const bar = (run: Run) => {
    const [start, end] = spanOf(run);
    const state = runState(run.state);
    return <a href={link("run", {framework, id: run.id})} class={toneOf(state)}
      title={`${dateTime(start / 1000)}: ${state}, ${duration(end - start)}`}
      style={{left: percent(start - from), width: percent(end - start)}}/>;
  };
  return <div class="timeline">
    {[...new Set(runs.map((run) => run.job))].map((id) => <>
      <a href={link("job", {framework, id})}>{id}</a>
      <div class="lane">{runs.filter((run) => run.job === id).map(bar)}</div>
    </>)}
    <div class="axis muted">
      <span>{dateTime(from / 1000)}</span><span>{dateTime(to / 1000)}</span>
    </div>
  </div>;
}
