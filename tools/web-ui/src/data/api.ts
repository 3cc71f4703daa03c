// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The routes below /agora/v1; docs/reference/api.md describes them.
import {asApiError, get, pause, type Query, send, setToken, slowTimeoutMs}
  from "./http";
import {forgetLogin} from "./sso";

export const api = "/agora/v1";

/** All pages of the list `key`. */
export async function list<T>(route: string, key: string, query: Query = {}) {
  let all: T[] = [];
  let after = "";
  do {
    const page = await get<Record<string, T[]> & {next?: string}>(
      `${api}/${route}`, {...query, after});
    all = all.concat(page[key] ?? []);
    after = page.next ?? "";
  } while (after);
  return all;
}

/**
 * Only the last change keeps its key. With an earlier one's key, a secret that
 * is set back to that value would get the old answer, and stay as it is.
 */
let unanswered = {request: "", key: ""};

/** Repeats a change through a failover, under a key so that it is made once. */
export async function change<T>(method: string, route: string,
  value?: object, headers: Record<string, string> = {}): Promise<T> {
  const body = value instanceof Uint8Array ? value as Uint8Array<ArrayBuffer>
    : JSON.stringify(value);
  const request = [method, route, body].join();
  const key = unanswered.request === request ? unanswered.key
    : crypto.getRandomValues(new Uint32Array(4)).join("-");
  unanswered = {request, key};
  for (const deadline = Date.now() + slowTimeoutMs; ; await pause()) {
    try {
      const answer = await (await send(method, `${api}/${route}`, body,
        undefined, {...headers, "Idempotency-Key": key})).json();
      unanswered = {request: "", key: ""};
      return answer;
    } catch (thrown) {
      if (![0, 502, 503].includes(asApiError(thrown).status)
        || Date.now() > deadline) {
        throw thrown;
      }
    }
  }
}

export function invitationInUrl(): string | undefined {
  return /^#invitation=(.*)/.exec(location.hash)?.[1];
}

/** Exchanges the invitation of the link that has opened the page. */
export async function acceptInvitation() {
  const invitation = invitationInUrl();
  if (invitation === undefined) {
    return;
  }
  history.replaceState(null, "", "/ui/");
  try {
    const {token} = await change<{token: string}>("POST", "login", undefined,
      {Authorization: `Bearer ${invitation}`});
    forgetLogin();
    setToken(token);
  } catch (thrown) {
    const {status, message} = asApiError(thrown);
    throw new Error(status >= 400 && status < 429
      ? `This link is used, expired or incomplete; ask for a new one (${
        message}).` : `${message}. Open the link again.`, {cause: thrown});
  }
}
