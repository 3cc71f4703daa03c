// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {change} from "../data/api";
import {encodePath, get, slowTimeoutMs} from "../data/http";
import {useLive} from "../data/live";
import {dateTime, matches} from "../format";
import {Action} from "../parts/action";
import {Table} from "../parts/table";
import {Card, Choice, Filter, Heading, Loaded} from "../parts/widgets";
import {parameter} from "../route";
import {NewToken} from "./new_token";

interface Credential {
  id: string;
  name: string;
  level: string;
  role: string;
  project?: string;
  /** Set if the cluster's own node of this kind uses it. */
  node?: string;
  host: string;
  expires: number;
}

async function loadCredentials(all: string) {
  let found: Credential[] = [];
  let after = "";
  do {
    const page = await get<{credentials: Credential[], next: string}>(
      "/agora/credentials", {all, after}, slowTimeoutMs);
    found = found.concat(page.credentials);
    after = page.next;
  } while (after);
  return found;
}

function Revoke({id, name, node}: Credential) {
  if (node) {
    return <span class="muted" title={`agorad ${node} needs this token`}>
      {"Agora's own"}
    </span>;
  }
  return <Action label="Revoke" title={`Revoke ${name || id}?`} danger
    change={() => change("DELETE", `tokens/${encodePath(id)}`)}>
    <p>Whoever uses {id} loses access at once, even if that is you. It cannot be
      undone.</p>
  </Action>;
}

export function Credentials() {
  const all = parameter("all");
  const live = useLive(`credentials${all}`, () => loadCredentials(all), 10_000);
  return <>
    <Heading title="Tokens">{live.data && <NewToken/>}</Heading>
    <Card tools={<>
      <Filter label="Filter by id, name, role or host"/>
      <Choice name="all" label="Kind" options={[["", "Tokens and logins"],
        ["true", "Also nodes, schedulers and executors"]]}/>
    </>}>
      <Loaded live={live}>{(found) => <Table empty="No credential matches."
        rows={found.filter((one) =>
          matches(parameter("q"), one.id, one.name, one.role, one.host))}
        columns={[
          {name: "Name", text: (one) => one.name},
          {name: "Level", width: 11, text: (one) => one.level},
          {name: "Limited to", width: 13, text: (one) =>
            [one.role, one.project].filter(Boolean).join(" ") || "–"},
          {name: "Id", width: 26, text: (one) => one.id},
          {name: "Expires", width: 17,
            text: (one) => one.expires ? dateTime(one.expires) : "–"},
          all ? {name: "Host", width: 12, text: (one) => one.host || "–"}
            : {name: "", width: 11,
              cell: (token) => <Revoke key={token.id} {...token}/>},
        ]}/>}</Loaded>
    </Card>
  </>;
}
