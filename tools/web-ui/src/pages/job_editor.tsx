// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {send, withQuery} from "../data/http";
import {jobsUrl, useJobSource} from "../data/jobs";
import type {ServiceKey} from "../data/services";
import type {Change} from "../parts/diff";
import {Heading, Loaded} from "../parts/widgets";
import {link, serviceInUrl} from "../route";
import {Create, type Editable, Form} from "./editor";

const example = `id: /report
cmd: date
cpus: 0.1
mem: 32
# image: alpine
# schedule: {cron: "30 2 * * *", timezone: Europe/Berlin}
`;

async function putJobs({framework}: ServiceKey, text: string, dryRun = "") {
  const response = await send("PUT",
    withQuery(jobsUrl("jobs", {framework, id: ""}), {dryRun}), text);
  const warning = response.headers.get("Agora-Warning");
  return {warnings: warning ? [warning] : [], ...await response.json() as {
    jobs: {id: string, action: string}[], changes: Change[],
  }};
}

/** The API replaces any job that the text names, which a typo must not do. */
async function dryRun(key: ServiceKey, text: string) {
  const {jobs, ...plan} = await putJobs(key, text, "true");
  const other = jobs.find(({id, action}) =>
    key.id ? id !== key.id : action !== "create");
  if (other) {
    throw new Error(key.id ? `The id must stay ${key.id}`
      : `${other.id} exists already`);
  }
  return {...plan, steps: jobs.filter((one) => one.action !== "none")
    .map(({id, action}) => `${action} ${id}`)};
}

const jobs: Editable = {
  dryRun,
  back: ({framework, id}) => link(id ? "job" : "jobs", {framework, id}),
  async save(key, text) {
    await dryRun(key, text);
    const [first, second] = (await putJobs(key, text)).jobs;
    return jobs.back({...key, id: first && !second ? first.id : ""});
  },
};

function Edit({of}: {of: ServiceKey}) {
  return <>
    <Heading title={`Edit ${of.id}`}/>
    <Loaded live={useJobSource(of)}>{(current) =>
      <Form of={of} kind={jobs} current={current}/>}</Loaded>
  </>;
}

export function JobEditor() {
  const key = serviceInUrl();
  return key.id ? <Edit key={jobsUrl("jobs", key)} of={key}/>
    : <Create title="Create a job" kind={jobs} yaml={example}/>;
}
