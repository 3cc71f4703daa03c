// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useEffect, useState} from "preact/hooks";
import {api, change} from "../data/api";
import {type Backup, followRestore, listBackups} from "../data/backups";
import {loadFrameworks, usePermissions} from "../data/cluster";
import {send} from "../data/http";
import {type Job, type JobKey, jobState, jobsUrl, startRun, useAnswer}
  from "../data/jobs";
import {useLive, useOnce} from "../data/live";
import {ago, bytes, dateTime, plainWords, until} from "../format";
import {Action} from "../parts/action";
import {Table} from "../parts/table";
import {Badge, Card, Empty, Loaded, Warnings} from "../parts/widgets";
import {link} from "../route";

async function requestOf({framework, id}: JobKey, backup: Backup) {
  const owner = (await loadFrameworks()).find((one) => one.id === framework);
  return {app: id, backup,
    [owner?.is_tenant ? "tenant" : "services"]: owner?.name ?? framework};
}

function RestoreCheck({app, backup, onChecked}: {
  app: JobKey, backup: Backup, onChecked: (fits: boolean) => void,
}) {
  const live = useOnce(backup.id,
    async (): Promise<{warnings: string[], transfer?: object}> =>
      (await send("POST", `${api}/restores`, JSON.stringify(
        {...await requestOf(app, backup), dry_run: true}))).json());
  useEffect(() => {
    onChecked(!!live.data);
    return () => onChecked(false);
  }, [!live.data]);
  return <Loaded live={live}>{({warnings, transfer}) => <>
    <p>Instance {backup.instance} gets the backup of {
      dateTime(backup.seconds)}, {transfer
      ? "in place of its present data, and restarts. The replaced data is "
        + "retained until it is purged."
      : "on top of its present data. That cannot be undone."}</p>
    <Warnings of={warnings}/>
  </>}</Loaded>;
}

function Restore({app, backup, onStarted}: {
  app: JobKey, backup: Backup, onStarted: (run: string) => void,
}) {
  const [fits, setFits] = useState(false);
  return <Action label="Restore" title={`Restore ${app.id}?`} danger
    disabled={!fits} change={async () => onStarted((await change<{run: string}>(
      "POST", "restores", await requestOf(app, backup))).run)}>
    <RestoreCheck app={app} backup={backup} onChecked={setFits}/>
  </Action>;
}

function LastRestore({app, run}: {app: JobKey, run: string}) {
  const {operate} = usePermissions();
  const live = useLive(run, () => followRestore(app, run, operate));
  return <Card title="Last restore" tools={
    <a href={link("run", {framework: app.framework, id: run})}>Its output</a>}>
    <Loaded live={live}>{({state, text = "", createdAt, backup}) =>
      <div class="padded" role="status">
        <Badge state={state}/> {plainWords(text)}
        <div class="muted">
          Backup {backup.slice(0, 8)}, begun {ago(createdAt)}
        </div>
      </div>}</Loaded>
  </Card>;
}

function noteOf({form, is_suspect, tried_seconds: tried, has_passed}: Backup) {
  return [is_suspect && "empty, or far smaller than the last",
    form === "live" && "may be inconsistent",
    tried && `${has_passed ? "passed" : "failed"} its trial ${ago(tried)}`]
    .filter(Boolean).join("; ");
}

/** @param version Changes with each new backup. A listing runs a task. */
function BackupList({app, version, onStarted}: {
  app: JobKey, version: string, onStarted: (run: string) => void,
}) {
  return <Loaded live={useOnce(version, () => listBackups(app))}>{(all) =>
    <Table rows={all} empty="The repository has none of this app." columns={[
      {name: "Time", width: 18, text: (one) => dateTime(one.seconds)},
      {name: "Id", width: 11, text: (one) => one.id.slice(0, 8)},
      {name: "Instance", width: 9, text: (one) => one.instance},
      {name: "Size", width: 10, order: (one) => one.bytes ?? 0,
        cell: (one) => one.bytes === undefined ? "–" : bytes(one.bytes)},
      {name: "Machine", width: 16, text: (one) => one.host ?? "–"},
      {name: "Note", text: noteOf},
      {name: "", width: 11, cell: (one) =>
        <Restore key={one.id} app={app} backup={one} onStarted={onStarted}/>},
    ]}/>}</Loaded>;
}

export function Backups({app}: {app: JobKey}) {
  const {framework} = app;
  const {operate} = usePermissions();
  const [started, setStarted] = useState("");
  const live = useAnswer<{jobs: (Job & {backup?: {instance: string}})[]}>(
    jobsUrl("jobs", {framework, id: ""}), {prefix: `${app.id}/_`, limit: 1000});
  const backUp = async (job: string) => {
    const {id} = await startRun(jobsUrl("runs", {framework, id: ""}), {job});
    location.hash = link("run", {framework, id});
  };
  return <Loaded live={live}>{({jobs}) => {
    const named = (name: string) =>
      jobs.filter((one) => one.id.startsWith(`${app.id}/_${name}`));
    const run = started || named("restore").flatMap((one) => one.lastRun ?? [])
      .sort((a, b) => b.plannedAt.localeCompare(a.plannedAt))[0]?.id;
    return <>
      {run && <LastRestore app={app} run={run}/>}
      <Card><Table rows={named("backup")} empty={"It has no backup job. Give "
        + "it the key “backup”, with a repository of “agora repository add”."}
      columns={[
        {name: "Instance", cell: ({id, backup}) =>
          <a href={link("job", {framework, id})}>{backup?.instance ?? id}</a>},
        {name: "Backup job", cell: (job) => <Badge state={jobState(job)}/>},
        {name: "Last success", cell: (job) => ago(job.lastSuccessAt)},
        {name: "Next", cell: (job) => until(job.nextTimes?.[0])},
        {name: "", width: 14, cell: ({id}) => operate && <Action key={id}
          label="Back up now" title={`Back ${app.id} up?`}
          change={() => backUp(id)}>
          <p>With “files: stopped”, the instance stops meanwhile.</p>
        </Action>},
      ]}/></Card>
      {named("list").length > 0 && <Card title="Backups">{operate
        ? <BackupList app={app} onStarted={setStarted}
          version={named("backup")
            .map((one) => one.successCount + one.failureCount).join()}/>
        : <Empty>A task lists them, and only operators start tasks.</Empty>
      }</Card>}
    </>;
  }}</Loaded>;
}
