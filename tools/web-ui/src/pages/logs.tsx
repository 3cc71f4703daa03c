// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import type {ComponentChildren as Children} from "preact";
import {useMemo, useRef} from "preact/hooks";
import {type Task, taskState, useTasks} from "../data/cluster";
import {useLive, useSettled} from "../data/live";
import {linesLimit, LogFeed, type Sandbox} from "../data/logs";
import type {ServiceKey} from "../data/services";
import {dateTime, number, shortName} from "../format";
import {Card, Choice, Empty, Filter, Loaded, Warnings} from "../parts/widgets";
import {parameter, setParameters} from "../route";
import {Download, LogBox} from "./sandbox";

const tasksLimit = 50;
const recentSeconds = 600;

/** @param choice Selects among several tasks, whose lines then have names. */
export function Logs({tasks, title, choice}: {
  tasks: Sandbox[], title?: string, choice?: Children,
}) {
  const search = useSettled(parameter("q"));
  const [stream, follows] = [parameter("stream"), !parameter("paused")];
  const key = [search, stream, parameter("task") && tasks[0]?.id].join();
  const feed = useMemo(() => new LogFeed({stream: stream || undefined,
    grep: search ? `(?i)${search.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")}`
      : undefined}), [key]);
  const shown = tasks.slice(0, tasksLimit);
  const now = useRef({shown, follows});
  now.current = {shown, follows};
  const live = useLive(key, async () => {
    if (now.current.follows || !feed.lines.length) {
      await feed.read(now.current.shown);
    }
    return feed.lines;
  }, 500);
  const states = shown.map((task) => ({task, ...feed.states.get(task.id)}));
  const isBehind = states.some((one) => one.more);
  return <Card title={title} tools={<>
    <Filter label="Search the log"/>{choice}
    <Choice name="stream" label="Stream" options={[["", "Both streams"],
      ["stdout", "stdout"], ["stderr", "stderr"]]}/>
    <label><input type="checkbox" checked={follows} onChange={() =>
      setParameters({paused: follows ? "true" : ""})}/> Follow</label>
    {tasks.length === 1 && tasks[0]
      && <Download task={tasks[0]} file={stream || "stdout"}/>}
    <span class="muted">{isBehind ? "Reading…" : feed.lines.length
      === linesLimit && `The last ${number(linesLimit)} lines`}</span>
  </>}>
    <Warnings of={states.filter((one) => one.error).map((one) =>
      `${shortName(one.task.id)}: ${one.error}`)}/>
    <Warnings of={tasks.length > tasksLimit
      ? [`Only ${tasksLimit} tasks are read; see “agora logs”.`] : []}/>
    <Loaded live={live}>{(lines) => lines.length
      ? <LogBox content={lines}>{lines.map((line) =>
        <div key={line.key} class={line.stream}>
          <time>{dateTime(line.time).slice(5)} {
            choice && <b>{line.name} </b>}</time>
          <span title={line.stream}>{line.text}</span>
        </div>)}</LogBox>
      : <Empty>{!tasks.length ? "There is no such instance."
        : search ? "No line matches." : "No output so far."}</Empty>
    }</Loaded>
  </Card>;
}

function InstanceLogs({tasks}: {tasks: Task[]}) {
  const ended = tasks.filter((one) => one.ended)
    .sort((a, b) => b.updated - a.updated);
  // Instances that end from now on stay, so that their last words are read.
  // The one that ended last stays too, if it has just failed or none runs.
  const keepsLast = ended.length === tasks.length
    || ended[0]?.state === "TASK_FAILED"
      && Date.now() / 1000 - ended[0].updated < recentSeconds;
  const past = useMemo(() =>
    new Set(ended.slice(keepsLast ? 1 : 0).map((one) => one.id)), []);
  const chosen = parameter("task");
  return <Logs tasks={chosen === "previous" ? ended.slice(0, 1)
    : tasks.filter(({id}) => chosen ? id === chosen : !past.has(id))}
  choice={<Choice name="task" label="Instance" options={[["", "All instances"],
    ["previous", "Previous instance"], ...tasks.map((one): [string, string] =>
      [one.id, `${shortName(one.id)} (${taskState(one)})`])]}/>}/>;
}

export function AppLogs({app}: {app: ServiceKey}) {
  return <Loaded live={useTasks(
    {framework_id: app.framework, app: app.id, active_first: "true"})}>
    {({tasks}) => <InstanceLogs tasks={tasks}/>}
  </Loaded>;
}
