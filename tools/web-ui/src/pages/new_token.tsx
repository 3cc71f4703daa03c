// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Creates tokens for people and programs, and for machines.
import {useState} from "preact/hooks";
import {change} from "../data/api";
import {Action} from "../parts/action";
import {Field, Once, TenantField} from "../parts/fields";

interface Made {token: string, principal: {url?: string}}

async function createToken(fields: FormData): Promise<Record<string, string>> {
  const field = (name: string) => String(fields.get(name) ?? "") || undefined;
  const invites = fields.has("invites");
  const {token, principal} = await change<Made>("POST",
    invites ? "invitations" : "tokens", {
      name: field("name"), level: field("level"), role: field("role"),
      project: field("project")?.replace(/^\/?/, "/"),
      ttl_ns: field("days") && `${Number(field("days")) * 86_400}000000000`});
  return !invites ? {Token: token} : {
    "Link for a browser":
      `${principal.url ?? location.origin}/ui/#invitation=${token}`,
    "Or the command": `agora login ${token}`};
}

export function NewToken() {
  const [texts, setTexts] = useState<Record<string, string>>();
  return <>
    <Action label="Create token" title="Create a token" primary
      change={(_, fields) => createToken(fields).then(setTexts)}>
      <Field label="Name"><input name="name" required autocomplete="off"
        placeholder="Who or what will use it"/></Field>
      <Field label="Level"><select name="level">
        <option value="VIEWER">Viewer: reads</option>
        <option value="OPERATOR">Operator: also deploys and debugs</option>
        <option value="ADMIN">Administrator: does everything</option>
        <option value="METRICS">Metrics: only reads those</option>
      </select></Field>
      <TenantField none="The whole cluster"/>
      <Field label="Project"><input name="project" autocomplete="off"
        placeholder="A group of apps, such as /shop; empty for all"/></Field>
      <Field label="Days of validity"><input name="days" type="number" min={1}
        max={36_500} placeholder="For ever; a year if invited"/></Field>
      <label><input type="checkbox" name="invites"/> Invite a person, by a link
        that works once within 24 hours</label>
    </Action>
    {texts && <Once title="The new token" texts={texts}
      onClose={() => setTexts(undefined)}/>}
  </>;
}

export function NewMachine() {
  const [line, setLine] = useState("");
  const create = async (isServer: boolean) => {
    const {token} = await change<Made>("POST", "tokens",
      {level: isServer ? "JOIN_MASTER" : "JOIN_AGENT"});
    setLine(`agorad join ${isServer ? "--server " : ""}${token}`);
  };
  return <>
    <Action label="Add machine" title="Add a machine" primary
      change={(_, fields) => create(fields.get("kind") === "server")}>
      <Field label="Kind"><select name="kind">
        <option value="worker">Worker: runs apps and jobs</option>
        <option value="server">Server: also a master; have 3 or 5</option>
      </select></Field>
      <p>You get a command for the new machine, which must have Agora installed
        and reach the servers. It works for 24 hours.</p>
    </Action>
    {line && <Once title="The new machine" onClose={() => setLine("")}
      texts={{"Run this there, as root": line}}/>}
  </>;
}
