// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useContext, useEffect, useState} from "preact/hooks";
import {api} from "../data/api";
import {IdentityContext, useFrameworks, usePermissions} from "../data/cluster";
import {asApiError, get, send, withQuery} from "../data/http";
import {type Live, useLive} from "../data/live";
import {emptyText, schedulerTimeoutMs, servicesApi, useGathered}
  from "../data/services";
import {ago, counted} from "../format";
import {Action, Dialog} from "../parts/action";
import {Field, TenantField} from "../parts/fields";
import {Table} from "../parts/table";
import {Badge, Card, Heading, Loaded, Warnings} from "../parts/widgets";
import {link, parameter} from "../route";
import {OpenRequests} from "./project_requests";

interface Release {
  project: string;
  number: number;
  state: string;
  serving: boolean;
  commit: string;
  message: string;
  author: string;
  createdAt: string;
  restores?: number;
  unreturnedBinds?: string[];
  failure?: string;
  waitsFor?: string;
}

interface Running {
  kind: string;
  id: string;
  release?: number;
  instances?: number;
}

/** A build, the release and its rollback may each take ten minutes. */
const uploadTimeoutMs = 35 * 60_000;

function stateOf({serving, state}: Release): string {
  return serving ? "serving"
    : state === "RUNNING" ? "deploying" : state.toLowerCase();
}

function subjectOf({restores, message}: Release): string {
  return restores ? `Rollback to ${restores}` : message;
}

function commitOf({commit}: Release): string {
  return commit.replace(/^([\da-f]{7})[\da-f]{33}/, "$1");
}

function projectRoute(path: string): string {
  return `${servicesApi(parameter("framework"))}/agora/projects/${
    encodeURIComponent(parameter("id"))}/${path}`;
}

/** @param tenant Unset: the user chooses one, and names the project. */
function Upload({name, tenant}: {name?: string, tenant?: string}) {
  const {project} = useContext(IdentityContext);
  const frameworks = useFrameworks().data;
  const [output, setOutput] = useState<string>();
  const upload = async (_: string, fields: FormData) => {
    const chosen = frameworks?.find((one) =>
      one.is_tenant && one.role === fields.get("role"));
    const answer = await send("PUT", withQuery(`${api}/projects/${
      encodeURIComponent(name ?? String(fields.get("name")))}`,
    {tenant: tenant ?? chosen?.name}), String(fields.get("text")),
    AbortSignal.timeout(uploadTimeoutMs), {"Content-Type": "application/yaml"});
    setOutput(await answer.text());
  };
  return <>
    <Action label="Release" title="Release a Compose file" primary
      change={upload}>
      {!name && <>
        <Field label="Project"><input name="name" required autocomplete="off"
          defaultValue={project?.slice(1)}/></Field>
        <TenantField none="None"/>
      </>}
      <Field label="Compose file">
        <textarea name="text" rows={14} required spellcheck={false}/>
      </Field>
      <p class="muted">This waits until it is up, and rolls back otherwise. It
        goes on if you leave. Its services need images, and no local files.</p>
    </Action>
    {output && <Dialog title="Released" onClose={() => setOutput(undefined)}>
      <pre>{output}</pre>
      <form method="dialog" class="row buttons"><button>Close</button></form>
    </Dialog>}
  </>;
}

export function Projects() {
  const {operate} = usePermissions();
  const live = useGathered("", async (framework) => {
    const {projects} = await get<{projects: Release[]}>(
      `${servicesApi(framework)}/agora/projects`, {}, schedulerTimeoutMs);
    return projects.map((one) => ({...one, framework}));
  });
  const none = "No projects yet. `agora up` releases one.";
  return <>
    <Heading title="Projects">{operate && <Upload/>}</Heading>
    <Card><Loaded live={live}>{(all) => <>
      <Warnings of={all.failures}/>
      <Table rows={all.items} empty={emptyText(all, none)} columns={[
        {name: "Name", width: 20, cell: ({framework, project}) =>
          <a href={link("project", {framework, id: project})}>{project}</a>},
        {name: "Tenant", width: 14, cell: (row) => all.frameworks
          .find((one) => one.id === row.framework && one.is_tenant)?.name},
        {name: "Release", width: 10, cell: (row) => row.number},
        {name: "Message", text: subjectOf},
        {name: "State", width: 14,
          cell: (row) => <Badge state={stateOf(row)}/>},
        {name: "Created", width: 14, cell: (row) => ago(row.createdAt)},
      ]}/>
    </>}</Loaded></Card>
  </>;
}

function Variables() {
  const route = projectRoute("variables");
  const live = useLive(route, () =>
    get<{variables: Record<string, string>, secrets?: string[]}>(route));
  const set = (name: string, value: string | null) =>
    send("PATCH", route, JSON.stringify({[name]: value}));
  return <Card title="Variables" tools={
    <Action label="Set variable" title="Set a variable" change={(_, fields) =>
      set(String(fields.get("name")), String(fields.get("value")))}>
      <Field label="Name">
        <input name="name" required autocomplete="off"/>
      </Field>
      <Field label="Value"><textarea name="value" class="concealed" rows={2}
        autocomplete="off" spellcheck={false}/></Field>
      <p class="muted">The next release puts it into the Compose file.</p>
    </Action>}>
    <Loaded live={live}>{({variables, secrets = []}) => <Table
      empty="No variables."
      rows={[...Object.keys(variables), ...secrets].sort()
        .map((name) => ({name}))} columns={[
        {name: "Name", text: (row) => row.name},
        {name: "Kind", width: 12,
          text: ({name}) => secrets.includes(name) ? "secret" : "text"},
        {name: "", width: 14, cell: ({name}) => <Action key={name} danger
          label="Remove" title={`Remove ${name}?`}
          change={() => set(name, null)}>
          <p>The next release no longer has it.</p>
        </Action>},
      ]}/>}</Loaded>
  </Card>;
}

function Rollback({to}: {to: number}) {
  return <Action label="Roll back" title={`Return to release ${to}?`}
    change={() => send("POST", withQuery(projectRoute("rollback"), {to}))}>
    <p>All apps and jobs get the definitions of that release, and later ones are
      removed. No data changes, and no migration runs.</p>
  </Action>;
}

function Cancellation({number}: {number: number}) {
  return <Action label="Cancel release" title={`Cancel release ${number}?`}
    danger
    change={() => send("POST", withQuery(projectRoute("cancel"), {number}))}>
    <p>All apps and jobs return to the last successful release. Without one,
      those that it has added are removed. No data changes.</p>
  </Action>;
}

/** Its dry run, which is loaded once: each is a process on the master. */
function RemovalList({route, setListed}: {
  route: string, setListed: (isListed: boolean) => void,
}) {
  const [live, setLive] = useState<Live<string>>({});
  useEffect(() => {
    send("DELETE", route).then((answer) => answer.text()).then((data) => {
      setLive({data});
      setListed(true);
    }, (thrown) => setLive({error: asApiError(thrown)}));
    return () => setListed(false);
  }, [route, setListed]);
  return <Loaded live={live}>{(text) => <pre>{text}</pre>}</Loaded>;
}

function Removal({name, tenant}: {name: string, tenant: string}) {
  const [isListed, setListed] = useState(false);
  const route = (dry_run?: "true") => withQuery(
    `${api}/projects/${encodeURIComponent(name)}`, {tenant, dry_run});
  const remove = async () => {
    await send("DELETE", route(), undefined,
      AbortSignal.timeout(uploadTimeoutMs));
    location.hash = link("projects");
  };
  return <Action label="Remove project" title={`Remove ${name} for good?`}
    danger disabled={!isListed} change={remove}>
    <RemovalList route={route("true")} setListed={setListed}/>
  </Action>;
}

export function ProjectPage() {
  const {operate} = usePermissions();
  const [framework, name] = [parameter("framework"), parameter("id")];
  const owner = useFrameworks().data?.find((one) => one.id === framework);
  const tenant = owner?.is_tenant ? owner.name : "";
  const live = useLive(projectRoute(""), async () => {
    const {releases} = await get<{releases: Release[]}>(
      projectRoute("releases"));
    const {runs} = !releases[0] ? {runs: []} : await get<{runs: Running[]}>(
      projectRoute(`releases/${releases[0].number}`));
    return {releases, runs};
  });
  const latest = live.data?.releases[0];
  return <>
    <Heading title={name} above="Project" state={latest && stateOf(latest)}>
      {operate && owner && <>
        <Upload name={name} tenant={tenant}/>
        <Removal name={name} tenant={tenant}/>
      </>}
    </Heading>
    <Warnings of={[latest?.failure || latest?.waitsFor || [],
      latest?.unreturnedBinds ?? []].flat()}/>
    {operate && owner && <OpenRequests name={name} tenant={tenant}
      services={owner.is_tenant ? undefined : owner.name}/>}
    <Loaded live={live}>{({releases, runs}) => <>
      <Card title="What runs">
        <Table rows={runs} empty="Nothing runs." columns={[
          {name: "Name", cell: ({kind, id}) =>
            <a href={link(kind, {framework, id})}>{id}</a>},
          {name: "Kind", width: 12, text: (row) => row.kind},
          {name: "Release", width: 12, cell: (row) => row.release ?? "none"},
          {name: "Working", width: 20, cell: ({instances}) =>
            instances !== undefined && counted(instances, "instance")},
        ]}/>
      </Card>
      <Card title="Releases">
        <Table rows={releases} empty="No releases." columns={[
          {name: "Release", width: 9, cell: (row) => row.number},
          {name: "Commit", width: 13, text: commitOf},
          {name: "Message", text: subjectOf},
          {name: "Author", width: 12, text: (row) => row.author},
          {name: "Created", width: 12, cell: (row) => ago(row.createdAt)},
          {name: "State", width: 13,
            cell: (row) => <Badge state={stateOf(row)}/>},
          {name: "", width: 16, cell: (row) => operate
            && (row.state === "RUNNING" && !row.restores
              ? <Cancellation key={row.number} number={row.number}/>
              : row.state === "SUCCEEDED" && !(row === latest && row.serving)
                && <Rollback key={row.number} to={row.number}/>)},
        ]}/>
      </Card>
    </>}</Loaded>
    {operate && <Variables/>}
  </>;
}
