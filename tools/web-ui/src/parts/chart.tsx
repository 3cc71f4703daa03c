// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useEffect, useRef} from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";

// A canvas cannot use the theme's variables; these suit light and dark.
const axis = {stroke: "#7d8799", grid: {stroke: "#7d879926", width: 1},
  ticks: {show: false}, font: "11px system-ui"};
const height = 170;
const shortestSpanSeconds = 60;
/** Between ticks: powers of two, which are round in MiB and GiB. */
const steps = Array.from({length: 52}, (_, power) => 2 ** (power - 2));

function clock(seconds: number): string {
  return new Date(seconds * 1000).toLocaleTimeString("sv");
}

/** uPlot's own range is of 1970 without points, and a day long with one. */
function timeRange({data: [times]}: uPlot): [number, number] {
  const last = times[times.length - 1] ?? Date.now() / 1000;
  return [Math.min(times[0] ?? last, last - shortestSpanSeconds), last];
}

/** Seconds since the Unix epoch, and a value for each label. */
export type Point = [number, ...(number | null)[]];

const valueAndCeiling = [{stroke: "#3b82f6", fill: "#3b82f630", width: 2},
  {stroke: "#7d8799", dash: [4, 4], points: {show: false}}];
export const peerLines = ["#3b82f6", "#e08a00", "#a855f7", "#14a89a"]
  .map((stroke) => ({stroke, width: 2}));

export function Chart({points, labels, format, lines = valueAndCeiling}: {
  points: Point[], labels: string[], format: (value: number) => string,
  lines?: uPlot.Series[],
}) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>();
  useEffect(() => {
    const target = box.current as HTMLDivElement;
    const value = (self: uPlot, pointed: number | null, series: number,
      index: number | null) => {
      const shown = index === null ? self.data[series]?.at(-1) : pointed;
      return typeof shown === "number" ? format(shown) : "–";
    };
    const made = plot.current = new uPlot({
      width: target.clientWidth, height,
      cursor: {y: false, drag: {x: false}},
      scales: {
        x: {range: timeRange},
        y: {range: (_, _min, max) => [0, Math.max(max * 1.1, 0.3)]},
      },
      axes: [
        {...axis, size: 26, space: 90, values: (_, ticks) => ticks.map(clock)},
        {...axis, size: 70, incrs: steps,
          values: (_, ticks) => ticks.map(format)}],
      series: [
        {label: "Time", value: (_, at) => at ? clock(at) : "now"},
        ...labels.map((label, index) => ({label, value,
          points: {show: points.length < 2}, ...lines[index]}))],
    }, [[], ...labels.map(() => [])], target);
    const observer = new ResizeObserver(() =>
      made.setSize({width: target.clientWidth, height}));
    observer.observe(target);
    return () => {
      observer.disconnect();
      made.destroy();
    };
  }, [points.length < 2, labels.join()]);
  useEffect(() => plot.current?.setData([points.map((one) => one[0]),
    ...labels.map((_, index) => points.map((one) => one[index + 1]))]),
  [points]);
  return <div class="chart" ref={box}/>;
}
