// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useEffect, useRef} from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import {dateTime} from "../format";

// A canvas cannot use the theme's variables; these suit light and dark.
const axis = {stroke: "#7d8799", grid: {stroke: "#7d879926", width: 1},
  ticks: {show: false}, font: "11px system-ui"};
const height = 170;
const shortestSpanSeconds = 60;
/** Between ticks: powers of two, which are round in MiB and GiB. */
const steps = Array.from({length: 52}, (_, power) => 2 ** (power - 2));

/** uPlot's own range is of 1970 without points, and a day long with one. */
function timeRange({data: [times]}: uPlot, span: number): [number, number] {
  const last = times[times.length - 1] ?? Date.now() / 1000;
  return [span ? last - span
    : Math.min(times[0] ?? last, last - shortestSpanSeconds), last];
}

/** Seconds since the Unix epoch, and a value for each label; null is a gap. */
export type Point = [number, ...(number | null | undefined)[]];

/** The points of lines that each have their own times. */
export function joined(lines: Map<number, number | null>[]): Point[] {
  return [...new Set(lines.flatMap((line) => [...line.keys()]))]
    .sort((a, b) => a - b).map((at) => [at, ...lines.map((it) => it.get(at))]);
}

const valueAndCeiling = [{stroke: "#3b82f6", fill: "#3b82f650", width: 2},
  {stroke: "#7d8799", fill: "#7d87991a", dash: [4, 4], points: {show: false}}];
export const peerLines = ["#3b82f6", "#e08a00", "#a855f7", "#14a89a"]
  .map((stroke) => ({stroke, width: 2}));

/** @param span In seconds; by default, that of the points. */
export function Chart(
  {points, labels, format, lines = valueAndCeiling, span = 0}: {
    points: Point[], labels: string[], format: (value: number) => string,
    lines?: uPlot.Series[], span?: number,
  }) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  useEffect(() => {
    const target = box.current as HTMLDivElement;
    const clock = (at: number) =>
      span > 3600 ? dateTime(at).slice(5, 16) : dateTime(at).slice(11);
    const value = (self: uPlot, _: number | null, series: number,
      index: number | null) => {
      const shown = [...self.data[series] ?? []]
        .slice(0, (index ?? Infinity) + 1)
        .filter((one) => one !== undefined).at(-1);
      return typeof shown === "number" ? format(shown) : "–";
    };
    const made = plot.current = new uPlot({
      width: target.clientWidth, height,
      cursor: {y: false, drag: {x: false}},
      scales: {
        x: {range: (self) => timeRange(self, span)},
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
  }, [points.length < 2, labels.join(), span]);
  useEffect(() => plot.current?.setData([points.map((one) => one[0]),
    ...labels.map((_, index) => points.map((one) => one[index + 1]))]),
  [points]);
  return <div class="chart" ref={box}/>;
}
