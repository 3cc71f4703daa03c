// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useLayoutEffect, useRef} from "preact/hooks";
import {type Job, jobState} from "../data/jobs";
import {link} from "../route";
import {toneOf} from "./widgets";

/** Of a job's box, and from one box to the next, in pixels. */
const [width, height, stepX, stepY] = [180, 50, 236, 66];

/** Puts each job in the column after the last of its parents. */
function placesOf(jobs: Job[]) {
  const known = new Set(jobs.map((job) => job.id));
  const places = new Map<string, {x: number, y: number}>();
  // Ordering a column by its parents' rows avoids most crossings.
  const rowOf = ({after = []}: Job) => after.reduce((sum, id) =>
    sum + (places.get(id)?.y ?? 0) / after.length, 0);
  for (let x = 0; ; x += stepX) {
    const column = jobs.filter(({id, after = []}) => !places.has(id)
      && after.every((parent) => places.has(parent) || !known.has(parent)));
    if (!column.length) {
      return places;
    }
    column.sort((a, b) => rowOf(a) - rowOf(b) || a.id.localeCompare(b.id))
      .forEach((job, row) => places.set(job.id, {x, y: row * stepY}));
  }
}

export function JobGraph({framework, jobs, current}: {
  framework: string, jobs: Job[], current: string,
}) {
  const places = placesOf(jobs);
  const view = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const {x = 0, y = 0} = places.get(current) ?? {};
    view.current?.scrollTo(x - stepX, y - stepY);
  }, [current]);
  const extent = (axis: "x" | "y") =>
    Math.max(0, ...[...places.values()].map((one) => one[axis]));
  const edge = (parent: string, child: string) => {
    const [from, to] = [places.get(parent), places.get(child)];
    if (!from || !to) {
      return null;
    }
    const [gap, end] = [stepX - width, to.y + height / 2];
    // An edge that skips columns passes between their rows.
    const drop = to.x - from.x > stepX ? stepY / 2 : 0;
    const detour = drop
      ? `c${gap / 2} 0 ${gap / 2} ${drop} ${gap} ${drop}` : "";
    const [start, bend] = [from.y + height / 2, to.x - gap / 2];
    return <path d={`M${from.x + width} ${start}${detour}H${to.x - gap}C${
      bend} ${start + drop} ${bend} ${end} ${to.x} ${end}m-6 -4l6 4l-6 4`}/>;
  };
  const boxOf = ({id}: Job) => {
    const {x = 0, y = 0} = places.get(id) ?? {};
    return {width: `${width}px`, height: `${height}px`, left: `${x}px`,
      top: `${y}px`};
  };
  return <div class="graph" ref={view}><div>
    <svg width={extent("x") + width} height={extent("y") + height} aria-hidden>
      {jobs.map(({id, after}) => after?.map((parent) => edge(parent, id)))}
    </svg>
    {jobs.map((job) => <a href={link("job", {framework, id: job.id})}
      class={toneOf(jobState(job))} aria-current={job.id === current}
      title={job.id} style={boxOf(job)}>
      {job.id} <small>{jobState(job)}</small>
    </a>)}
  </div></div>;
}
