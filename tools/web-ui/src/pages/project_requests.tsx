// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The requests that the leader works on before a release begins.
import {api} from "../data/api";
import {get, send, withQuery} from "../data/http";
import {useLive} from "../data/live";
import {Action} from "../parts/action";
import {Table} from "../parts/table";
import {Card} from "../parts/widgets";

interface RequestEvent {
  number: number;
  progress?: string;
  notes?: {lines: string[]};
  warnings?: {lines: string[]};
}

interface Request {
  id: string;
  action: string;
  author: string;
  stage: string;
  is_cancelled: boolean;
  events?: RequestEvent[];
}

interface Place {
  name: string;
  tenant?: string;
  services?: string;
}

function requestsRoute({name, tenant, services}: Place, id?: string): string {
  return withQuery(`${api}/projects/${encodeURIComponent(name)}/requests${
    id ? `/${id}` : ""}`, {tenant, services});
}

function wordsOf(code: string): string {
  return code.toLowerCase().replaceAll("_", " ");
}

function lastLineOf({events = []}: Request): string {
  return events.flatMap(({progress, notes, warnings}) =>
    progress ?? (notes ?? warnings)?.lines ?? []).at(-1) ?? "";
}

async function loadOpenRequests(place: Place): Promise<Request[]> {
  const {requests} = await get<{requests: Request[]}>(requestsRoute(place));
  return Promise.all(requests.filter(({stage}) => stage !== "ENDED")
    .map(({id}) => get<Request>(requestsRoute(place, id))));
}

/** Shows nothing while the project has no open request. */
export function OpenRequests(place: Place) {
  const {data} = useLive(requestsRoute(place), () => loadOpenRequests(place),
    1000);
  return !data?.length ? null : <Card title="In progress">
    <Table rows={data} empty="" columns={[
      {name: "Command", width: 16, text: (row) => wordsOf(row.action)},
      {name: "Author", width: 14, text: (row) => row.author},
      {name: "Stage", width: 16, text: (row) => wordsOf(row.stage)},
      {name: "Last message", text: lastLineOf},
      {name: "", width: 18, cell: ({id, is_cancelled}) => !is_cancelled
        && <Action key={id} danger label="Cancel request"
          title="Cancel this request?"
          change={() => send("DELETE", requestsRoute(place, id))}>
          <p>It stops after its present step, and removes its new volumes and
            secrets. What runs stays as it is.</p>
        </Action>},
    ]}/>
  </Card>;
}
