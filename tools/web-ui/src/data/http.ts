// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Requests to the master that served the page, and the token for them.

const readTimeoutMs = 10_000;
/** Longer than the master waits for a server that it forwards to. */
export const slowTimeoutMs = 30_000;

export class ApiError extends Error {
  /** The Agora-Code header, or "locked" if a deployment is in the way. */
  code = "";

  /** @param status 0 if the master did not answer. */
  constructor(readonly status: number, message: string,
    readonly details: string[] = []) {
    super(message);
  }
}

export function asApiError(thrown: unknown): ApiError {
  // A timeout while the body is read comes in the browser's own words.
  if (thrown instanceof DOMException && /^(Timeout|Abort)/.test(thrown.name)) {
    return new ApiError(0, "The answer did not arrive in time");
  }
  return thrown instanceof ApiError ? thrown
    : new ApiError(-1, thrown instanceof Error ? thrown.message : "Failed");
}

/** The token lasts as long as the tab. No cookie, so no forged requests. */
export function setToken(token: string | null) {
  if (token === null) {
    sessionStorage.removeItem("token");
  } else {
    sessionStorage.setItem("token", token);
  }
}

/** Between two attempts, or two looks at what is awaited. */
export function pause() {
  return new Promise((resume) => setTimeout(resume, 1000));
}

export type Query = Record<string, string | number | undefined>;

export function withQuery(path: string, query: Query): string {
  const text = Object.entries(query).filter(([, value]) => value)
    .map(([name, value]) => `${name}=${encodePath(String(value))}`).join("&");
  return text ? `${path}?${text}` : path;
}

export function encodePath(path: string): string {
  return encodeURIComponent(path).replaceAll("%2F", "/");
}

/** The master refuses in text, and the services API in Marathon's JSON. */
function refusal(status: number, text: string): ApiError {
  try {
    const {message, details = [], deployments} = JSON.parse(text) as {
      message: string, details?: string | {path: string, errors: string[]}[],
      deployments?: unknown,
    };
    const lines = typeof details === "string" ? [details]
      : details.map((one) => `${one.path}: ${one.errors.join("; ")}`);
    const error = new ApiError(status, message, lines);
    error.code = deployments ? "locked" : "";
    return error;
  } catch {
    return new ApiError(status, text.trim() || `HTTP status ${status}`);
  }
}

export async function send(method: string, path: string, body?: BodyInit,
  signal = AbortSignal.timeout(slowTimeoutMs),
  more: Record<string, string> = {}): Promise<Response> {
  // Ids come from links and from tenants' schedulers. The browser would resolve
  // "..", and send the request to another tenant.
  if (/^[^?]*\/\.\.?(\/|\?|$)/.test(path)) {
    throw new ApiError(400, "An id may not have “.” or “..” as a part");
  }
  const token = sessionStorage.getItem("token");
  const headers = new Headers({"Content-Type": "application/json", ...more});
  if (token && !headers.has("Authorization")) {
    headers.set("Authorization", `Bearer ${token}`);
  }
  // With credentials, the browser would answer a 401 with a dialog of its own.
  const response = await fetch(path,
    {method, body, headers, signal, credentials: "omit"}).catch(() => {
    throw new ApiError(0, method === "GET" ? "The master does not answer"
      : "The master did not answer; the change may or may not have been made");
  });
  if (response.ok) {
    return response;
  }
  const error = refusal(response.status, await response.text());
  error.code = response.headers.get("Agora-Code") ?? error.code;
  // A mistyped key is often why a definition is refused.
  const warnings = response.headers.get("Agora-Warning");
  if (warnings) {
    error.details.push(warnings);
  }
  if (response.status === 401) {
    dispatchEvent(new CustomEvent("unauthenticated",
      {detail: token ? error.message : ""}));
  }
  throw error;
}

export async function get<T>(path: string, query: Query = {},
  timeoutMs = readTimeoutMs): Promise<T> {
  return (await send("GET", withQuery(path, query), undefined,
    AbortSignal.timeout(timeoutMs))).json();
}

/** More at once would wait for the browser's six connections, and time out. */
export async function twoAtATime<T>(items: T[],
  ask: (item: T, index: number) => Promise<unknown>) {
  const queue = items.entries();
  const work = async () => {
    for (const [index, item] of queue) {
      await ask(item, index);
    }
  };
  await Promise.all([work(), work()]);
}
