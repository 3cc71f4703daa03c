// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useContext} from "preact/hooks";
import {type Agent, IdentityContext} from "../data/cluster";
import {get} from "../data/http";
import {useLive} from "../data/live";
import {bytes, counted} from "../format";
import {Card, Facts} from "./widgets";

function CacheSizes({id}: {id: string}) {
  const {data} = useLive(id, () => get<Record<string, number>>(
    `/agora/agent/${encodeURIComponent(id)}/metrics/snapshot`), 10_000);
  if (!data) {
    return null;
  }
  const size = (cache: string, thing: string) =>
    `${counted(data[`slave/cache_${cache}_entries`] ?? 0, thing)}, ${
      bytes(data[`slave/cache_${cache}_bytes`] ?? 0)}`;
  return <Card title="Caches"><Facts of={{
    "Downloads": size("downloads", "file"), "Images": size("images", "image"),
  }}/></Card>;
}

/** The sizes are sums over all tenants, and mean little to one of them. */
export function Caches({agent}: {agent: Agent}) {
  const {role} = useContext(IdentityContext);
  return role || agent.state !== "attached" ? null
    : <CacheSizes id={agent.id}/>;
}
