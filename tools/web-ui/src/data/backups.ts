// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Only a task has a repository's password, so jobs list and read the backups.
import {api} from "./api";
import {get, pause, send} from "./http";
import {type JobKey, jobsUrl, type Run, startRun, type Workflow} from "./jobs";
import {askSandbox} from "./logs";
import {servicesApi} from "./services";

/** A restore gets it back whole, with the keys that are not named here. */
export interface Backup {
  id: string;
  seconds: number;
  instance: string;
  form: string;
  bytes?: number;
  host?: string;
  is_suspect?: boolean;
  tried_seconds?: number;
  has_passed?: boolean;
}

export interface Transfer {
  state?: string;
  transfer: {
    id: string, phase: string, restores?: boolean, failure?: string,
    proof?: string, source: string, target: string, started_ns: number,
    from: {disk?: {persistence?: {id: string}}}[],
  };
}

export async function loadTransfers() {
  return (await get<{transfers: Transfer[]}>(`${api}/transfers`)).transfers;
}

const listingLimitMs = 600_000;

/** The newest first. */
export async function listBackups({framework, id: app}: JobKey) {
  const {id} = await startRun(jobsUrl("runs", {framework, id: ""}),
    {job: `${app}/_list`, parameters: {APP: app, BACKUP: ""}});
  const deadline = Date.now() + listingLimitMs;
  let run: Run;
  do {
    await pause();
    run = await get<Run>(jobsUrl("runs", {framework, id}));
  } while (!run.endedAt && Date.now() < deadline);
  const last = run.attempts?.at(-1);
  if (run.state !== "SUCCEEDED" || !last) {
    throw new Error(`The backups were not listed: ${run.reason ?? run.state}`);
  }
  const {backups = []}: {backups?: Backup[]} = await (await askSandbox(
    {id: last.taskId, framework_id: run.frameworkId ?? "", executor_id: "",
      agent_id: last.agentId, ended: true}, "download", "stdout")).json();
  return backups.reverse();
}

/** The run that the page follows, and the last phase of its transfer. */
let followed = {id: "", phase: ""};

/**
 * What has become of the restore that this run fills. Its success proves
 * nothing yet: the app may fail on the data, and get its old data back.
 * @param operate Whether the page may shorten the cluster's waits.
 */
export async function followRestore(app: JobKey, id: string, operate: boolean) {
  const url = jobsUrl("runs", {...app, id});
  const [{restores, createdAt}, flow, all] = await Promise.all(
    [get<Run>(url), get<Workflow>(`${url}/workflow`), loadTransfers()]);
  const item = all.find((one) => one.transfer.id === restores?.transfer);
  const {phase = "DONE", failure, proof} = item?.transfer ?? {};
  const hasFailed = flow.state === "FAILED";
  const hurry = (path: string) => operate && send("DELETE", path).catch(String);
  if (hasFailed && phase === "FILLING") {
    // The master would wait ten minutes for a task that never comes.
    await hurry(`${api}/transfers/${item?.transfer.id}`);
  } else if (followed.id === id && followed.phase !== phase) {
    // The app's failures on its former data must not delay its start.
    await hurry(`${servicesApi(app.framework)}/v2/queue${app.id}/delay`);
  }
  followed = {id, phase};
  const [state, text] = !phase.endsWith("DONE")
    ? ["in progress", item?.state]
    : failure ? ["failed", `${app.id} stays as it was: ${
      hasFailed ? flow.reason : failure}`]
      : flow.state === "RUNNING" ? ["in progress", "Its job runs."]
        : hasFailed ? ["failed", flow.reason]
          : !restores || (restores.transfer && !item)
            ? ["unknown", "The masters no longer list it; see the timeline."]
            : restores.returns && !proof ? ["failed", `${app.id} does not `
              + "work on the restored data, and the old is gone."]
              : ["succeeded", "The backup was restored."];
  return {state, text, createdAt, backup: restores?.backup ?? ""};
}
