// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Single sign-on: the authorization code flow with PKCE (RFC 7636).
import {asApiError, get, pause, send, setToken, slowTimeoutMs} from "./http";

export interface SsoSettings {issuer: string, client_id: string, scope: string}

/** A login has one token for each level and role that the person has. */
export interface Grant {level: string, role: string, token: string}

/** What the tab remembers while the person is at the provider. */
interface Attempt {
  issuer: string, state: string, nonce: string, verifier: string, page: string,
}

const redirectUri = `${location.origin}/ui/`;

function base64Url(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

function randomText(): string {
  return base64Url(crypto.getRandomValues(new Uint8Array(32)));
}

/** Leaves the page for the provider's. */
export async function beginLogin({issuer, client_id, scope}: SsoSettings) {
  const url = new URL((await get<{authorization_endpoint: string}>(
    "/agora/sso/provider", {}, slowTimeoutMs)).authorization_endpoint);
  const attempt: Attempt = {issuer, state: randomText(), nonce: randomText(),
    verifier: randomText(), page: location.hash};
  const digest = await crypto.subtle.digest("SHA-256",
    new TextEncoder().encode(attempt.verifier));
  Object.entries({
    response_type: "code", client_id, scope, redirect_uri: redirectUri,
    state: attempt.state, nonce: attempt.nonce, code_challenge_method: "S256",
    code_challenge: base64Url(new Uint8Array(digest)),
  }).forEach(([name, value]) => url.searchParams.set(name, value));
  sessionStorage.setItem("attempt", JSON.stringify(attempt));
  location.assign(url);
}

/** Tries again while the masters elect a leader. */
async function post<T>(route: string, body: object): Promise<T> {
  for (const deadline = Date.now() + slowTimeoutMs; ;) {
    try {
      return await (await send("POST", `/agora/sso/${route}`,
        JSON.stringify(body))).json();
    } catch (thrown) {
      if (asApiError(thrown).status !== 503 || Date.now() > deadline) {
        throw thrown;
      }
      await pause();
    }
  }
}

/** Completes the login, if the provider has just sent the person back. */
export async function finishLogin() {
  const answer = new URLSearchParams(location.search);
  if (!answer.has("state")) {
    return;
  }
  const attempt: Attempt | null =
    JSON.parse(sessionStorage.getItem("attempt") ?? "null");
  sessionStorage.removeItem("attempt");
  history.replaceState(null, "", `/ui/${attempt?.page ?? ""}`);
  // Otherwise, a link could log the person in as somebody else.
  if (!attempt || attempt.state !== answer.get("state")
    || (answer.get("iss") ?? attempt.issuer) !== attempt.issuer) {
    throw new Error("This login did not begin in this tab; log in again");
  }
  if (answer.has("error")) {
    throw new Error(`The identity provider refused the login: ${
      answer.get("error_description") ?? answer.get("error")}`);
  }
  const {id_token} = await post<{id_token: string}>("redeem", {
    code: answer.get("code"), code_verifier: attempt.verifier,
    redirect_uri: redirectUri});
  const {tokens} = await post<{tokens: [Grant, ...Grant[]]}>("login",
    {id_token, nonce: attempt.nonce});
  sessionStorage.setItem("grants", JSON.stringify(tokens));
  setToken(tokens[0].token);
}

/** Empty unless the tab's token comes from single sign-on. */
export function grants(): Grant[] {
  return JSON.parse(sessionStorage.getItem("grants") ?? "[]");
}

export function forgetLogin() {
  sessionStorage.removeItem("grants");
  setToken(null);
}

/** Ends a login by single sign-on. Resolves to a warning, or to "". */
export async function endLogin(): Promise<string> {
  try {
    if (grants().length > 0) {
      await send("POST", "/agora/logout");
    }
    return "";
  } catch (thrown) {
    const {status, message} = asApiError(thrown);
    return status === 401 ? ""
      : `The login may stay valid until it expires: ${message}`;
  }
}
