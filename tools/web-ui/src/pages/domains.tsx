// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useContext} from "preact/hooks";
import {api, change, list} from "../data/api";
import {IdentityContext, usePermissions} from "../data/cluster";
import {get} from "../data/http";
import {useLive} from "../data/live";
import {emptyText, useGathered} from "../data/services";
import {dateTime, matches} from "../format";
import {Action} from "../parts/action";
import {Table} from "../parts/table";
import {Badge, Card, Filter, Heading, Loaded, Warnings}
  from "../parts/widgets";
import {link, parameter} from "../route";
import {loadEndpoints} from "./endpoints";

interface Certificate {
  host: string;
  state: string;
  issuer?: string;
  expires_ns?: number;
  problem?: string;
}

async function loadCertificates() {
  const {enabled, problem} = await get<{enabled?: boolean, problem?: string}>(
    `${api}/certificates`, {limit: 1});
  return {enabled, problem,
    all: await list<Certificate>("certificates", "certificates")};
}

export function Domains() {
  const {project} = useContext(IdentityContext);
  const {administer} = usePermissions();
  const live = useGathered("", loadEndpoints);
  const {data: https, error} = useLive("certificates",
    async () => project ? null : loadCertificates());
  const byHost = new Map(https?.all.map((one) => [one.host, one]));
  const routed = (live.data?.items ?? []).flatMap((port) =>
    port.names.map((host) => ({host, port})));
  const hosts = new Set(routed.map((one) => one.host));
  // The cluster's own name has a certificate and no app.
  const rows = [...routed, ...[...byHost.keys()]
    .filter((host) => !hosts.has(host)).map((host) => ({host, port: null}))]
    .map((row) => ({...row, ...byHost.get(row.host)}));
  return <>
    <Heading title="Domains">
      {administer && https?.enabled && <Action label="Retry certificates"
        title="Repeat the failed orders now?"
        change={() => change("POST", "certificates/retry")}>
        <p>Correct the DNS records first: a CA limits failed orders.</p>
      </Action>}
    </Heading>
    <Warnings of={[error && `Certificates are unknown: ${error.message}`,
      https?.problem, https && !https.enabled && "Automatic HTTPS is off. "
        + "“agora certificate configure” turns it on."]
      .flatMap((text) => text || [])}/>
    <Card tools={<>
      <Filter label="Filter by domain or app"/>
      <span class="muted">
        An app gets one by <code>domains: [shop.example]</code>.
      </span>
    </>}>
      <Loaded live={live}>{(all) => <>
        <Warnings of={all.failures}/>
        <Table rows={rows.filter(({host, port}) =>
          matches(parameter("q"), host, port?.id ?? ""))}
        empty={emptyText(all, rows.length ? "No domain matches the filter."
          : "No domains yet.")}
        columns={[
          {name: "Domain", width: 19, text: (one) => one.host},
          {name: "App", width: 14, cell: ({port}) => port
            ? <a href={link("apps", {framework: port.framework, q: port.id})}>
              {port.id}
            </a> : "–"},
          {name: "Ready", width: 8, text: (one) => one.port?.ready ?? "–"},
          {name: "Certificate", width: 11, order: (one) => one.state ?? "",
            cell: ({state}) => state ? <Badge state={state}/> : "–"},
          {name: "Expires", width: 11, text: ({expires_ns: time}) =>
            time ? dateTime(time / 1e9).slice(0, 10) : "–"},
          {name: "Note", text: ({problem, issuer, port}) => problem
            || (port?.balancers.length === 0 ? "No balancer serves it."
              : issuer ? `Issued by ${issuer}` : "")},
        ]}/>
      </>}</Loaded>
    </Card>
  </>;
}
