// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {createContext} from "preact";
import {useContext, useRef} from "preact/hooks";
import {type Agent, machineName} from "../data/cluster";
import {get} from "../data/http";
import {useLive} from "../data/live";
import {link} from "../route";

/** By agent id. Most answers have only a machine's address. */
export const NamesContext = createContext(new Map<string, string>());

/** @param count Of the agents; a new one should not wait for its name. */
export function useMachineNames(count?: number) {
  const known = useRef(new Map<string, string>());
  // Names rarely change, so a failure must not mark the page as stale.
  useLive(`names${count}`, async () => {
    const page = count === undefined ? null
      : await get<{agents: Agent[]}>("/agora/agents").catch(() => null);
    known.current = !page ? known.current
      : new Map(page.agents.map((one) => [one.id, machineName(one)]));
  }, 60_000);
  return known.current;
}

export function Machine({id, address}: {id: string, address?: string}) {
  return <a href={link("agent", {id})} title={address}>
    {useContext(NamesContext).get(id) || address || id}
  </a>;
}
