// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useContext} from "preact/hooks";
import {change, list} from "../data/api";
import {IdentityContext, usePermissions} from "../data/cluster";
import {encodePath, withQuery} from "../data/http";
import {useLive} from "../data/live";
import {ago, matches} from "../format";
import {Action} from "../parts/action";
import {Field, TenantField} from "../parts/fields";
import {Table} from "../parts/table";
import {Card, Filter, Heading, Loaded} from "../parts/widgets";
import {parameter} from "../route";

interface Secret {name: string, role: string}

function routeOf({name, role}: Secret, switches = {}): string {
  return withQuery(`secrets/${encodePath(name)}`, {role, ...switches});
}

function routeOfNew(fields: FormData): string {
  return routeOf({name: String(fields.get("name")),
    role: String(fields.get("role") ?? "")}, {only_new: "true"});
}

async function setSecret(fields: FormData, route: string) {
  const text = String(fields.get("value"));
  const file = fields.get("file") as File;
  if (!text === !file.name) {
    throw new Error("Type the value, or else choose a file.");
  }
  await change("PUT", route,
    new Uint8Array(await (text ? new Blob([text]) : file).arrayBuffer()));
}

/** A password field would drop the line breaks of a pasted key. */
function ValueFields() {
  return <>
    <Field label="Value"><textarea name="value" class="concealed" rows={3}
      autocomplete="off" spellcheck={false}/></Field>
    <Field label="Or a file"><input type="file" name="file"/></Field>
    <p class="muted">Nobody can read it here again. Running instances keep the
      old value until they restart.</p>
  </>;
}

function Actions({secret}: {secret: Secret}) {
  if (secret.name.startsWith("repositories/")) {
    return <Action label="Remove" title={`Remove ${secret.name}?`} danger
      change={() => change("DELETE", routeOf(secret, {force: "true"}))}>
      <p>This is a repository of backups. Apps that name it get no new ones, and
        without a copy of its password none can be restored. To change it,
        run <code>agora repository add --replace</code>.</p>
    </Action>;
  }
  return <span class="row">
    <Action label="Replace" title={`Replace ${secret.name}`}
      change={(_, fields) => setSecret(fields, routeOf(secret))}>
      <ValueFields/>
    </Action>
    <Action label="Remove" title={`Remove ${secret.name}?`} danger
      change={() => change("DELETE", routeOf(secret))}>
      <p>Tasks that name it can no longer start. It cannot be undone.</p>
    </Action>
  </span>;
}

export function Secrets() {
  const {role, project} = useContext(IdentityContext);
  const {operate} = usePermissions();
  const live = useLive("secrets", () =>
    list<{secret: Secret, at_ns: number}>("secrets", "records", {role}));
  return <>
    <Heading title="Secrets">
      {operate && <Action label="Set secret" title="Set a secret" primary
        change={(_, fields) => setSecret(fields, routeOfNew(fields))}>
        <Field label="Name"><input name="name" required autocomplete="off"
          defaultValue={project && `${project.slice(1)}/`}/></Field>
        <TenantField none="None"/>
        <ValueFields/>
      </Action>}
    </Heading>
    <Card tools={<>
      <Filter label="Filter by name or role"/>
      <span class="muted">
        An app gets one by <code>{"env: {KEY: {secret: NAME}}"}</code>.
      </span>
    </>}>
      <Loaded live={live}>{(all) => <Table
        empty={all.length ? "No secret matches the filter." : "No secrets yet."}
        rows={all.filter(({secret}) =>
          matches(parameter("q"), secret.name, secret.role))}
        columns={[
          {name: "Name", text: (one) => one.secret.name},
          {name: "Role", width: 18, text: (one) => one.secret.role},
          {name: "Changed", width: 16, order: (one) => one.at_ns,
            cell: (one) => ago(one.at_ns / 1e9)},
          {name: "", width: 22, cell: ({secret}) =>
            operate && <Actions key={routeOf(secret)} secret={secret}/>},
        ]}/>}</Loaded>
    </Card>
  </>;
}
