// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {usePermissions} from "../data/cluster";
import {type Job, type JobList, jobState, runState, triggerOf, useJobs}
  from "../data/jobs";
import {useSettled} from "../data/live";
import {emptyText, type Gathered} from "../data/services";
import {ago, matches, number, until, zonedTime} from "../format";
import {Health} from "../parts/health";
import {Table} from "../parts/table";
import {Badge, Card, Choice, Filter, Heading, Loaded, toneOf, Warnings}
  from "../parts/widgets";
import {link, parameter} from "../route";
import {TenantChoice} from "./apps";

export function JobTable({all, search, empty}: {
  all: Gathered<JobList>, search: string, empty: string,
}) {
  const owners = new Map(all.frameworks.map((one) => [one.id, one]));
  const rows = all.items.flatMap(({framework, jobs}) =>
    jobs.filter((job) => matches(search, job.id))
      .map((job) => ({...job, framework, owner: owners.get(framework),
        nextTimes: job.suspended ? [] : job.nextTimes})));
  const cut = all.items.filter((one) => one.total > one.jobs.length)
    .map(({framework, jobs, total}) => `${owners.get(framework)?.name} has ${
      number(total)} jobs, of which ${number(jobs.length)} are loaded. `
      + "To see others, type the beginning of their ids, with its “/”.");
  return <>
    <Warnings of={[...all.failures, ...cut]}/>
    <Table rows={rows} empty={emptyText(all, empty)} columns={[
      {name: "Job", width: 19, text: (job) => job.id,
        cell: ({framework, id, owner}) => <>
          <a href={link("job", {framework, id})}>{id}</a>
          {owner?.is_tenant && <span class="muted"> of {owner.name}</span>}
        </>},
      {name: "State", order: jobState,
        cell: (job) => <Badge state={jobState(job)}/>},
      {name: "Health", width: 17, order: (job) => job.health.state,
        cell: ({health}) => <Health health={health}/>},
      {name: "Starts", width: 15, text: triggerOf},
      {name: "Next", order: (job) => job.nextTimes?.[0] ?? "never",
        cell: ({nextTimes: [next] = [], timezone = "UTC"}: Job) =>
          <span title={next && zonedTime(next, timezone)}>{until(next)}</span>},
      {name: "Recent runs", cell: (job) => job.recentStates?.map(runState)
        .reverse().map((state) =>
          <i class={`outcome ${toneOf(state)}`} title={state}/>)},
      {name: "Last success", order: (job) => job.lastSuccessAt ?? "",
        cell: (job) => ago(job.lastSuccessAt)},
    ]}/>
  </>;
}

export function Jobs() {
  const [search, failing] = [parameter("q"), parameter("failing")];
  const live = useJobs(
    {only: parameter("framework"), search: useSettled(search), failing});
  return <>
    <Heading title="Jobs">
      {usePermissions().operate && <a class="button primary"
        href={link("edit-job", {framework: parameter("framework")})}>
        Create job
      </a>}
    </Heading>
    <Card tools={<>
      <Filter label="Filter by id"/>
      <TenantChoice frameworks={live.data?.frameworks}/>
      <Choice name="failing" label="State"
        options={[["", "Any state"], ["true", "Last run failed"]]}/>
    </>}>
      <Loaded live={live}>{(all) => <JobTable all={all} search={search}
        empty={search || failing ? "No job matches the filters."
          : "No jobs yet. A job is a command that runs on a schedule or after "
            + "other jobs; create one here, or with “agora job deploy”."}/>
      }</Loaded>
    </Card>
  </>;
}
