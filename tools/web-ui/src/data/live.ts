// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Data that keeps itself current, and knows when it is not.
import {useEffect, useLayoutEffect, useState} from "preact/hooks";
import {type ApiError, asApiError, send} from "./http";

export interface Live<T> {
  data?: T;
  /** Of the last attempt. With `data`, that is stale. */
  error?: ApiError;
}

/** When each stale value on the page was last loaded, and why not since. */
export const staleData = new Map<object, {loaded: number, error: ApiError}>();

/** Has everything on the page load again soon. */
export function refresh() {
  dispatchEvent(new Event("refresh"));
}

export function useEvent<E extends Event>(name: string,
  handle: (event: E) => void) {
  useEffect(() => {
    addEventListener(name, handle as EventListener);
    return () => removeEventListener(name, handle as EventListener);
  });
}

const shortestPauseMs = 300;
/** A slow answer is a costly one: pause this many times as long as it took. */
const backoffFactor = 5;
const longestPauseMs = 30_000;

/**
 * Calls `load` whenever `key` changes, and then repeatedly while the tab is
 * visible. `load` may show a part of its first result early.
 */
export function useLive<T>(key: string,
  load: (show: (part: T) => void) => Promise<T>, intervalMs = 3000): Live<T> {
  const [state, setState] = useState<Live<T> & {key?: string}>({});
  // useEffect would hold the first request back until the page is painted.
  useLayoutEffect(() => {
    const self = {};
    let data: T | undefined;
    let loaded = 0;
    let timer = 0;
    let phase: "idle" | "due" | "loading" | "outdated" | "ended" = "idle";
    const hasEnded = () => phase === "ended";
    const publish = (error?: ApiError) => {
      if (hasEnded()) {
        return;
      }
      if (error && data !== undefined) {
        staleData.set(self, {loaded, error});
      } else {
        staleData.delete(self);
      }
      setState({key, data, error});
      dispatchEvent(new Event("staleness"));
    };
    const schedule = (pauseMs: number) => {
      phase = pauseMs === shortestPauseMs ? "due" : "idle";
      clearTimeout(timer);
      timer = setTimeout(() => document.hidden ? schedule(intervalMs) : poll(),
        pauseMs);
    };
    const hurry = () => {
      if (phase === "loading") {
        phase = "outdated";
      } else if (phase === "idle") {
        schedule(shortestPauseMs);
      }
    };
    const pauseAfter = (costMs: number) => phase === "outdated"
      ? shortestPauseMs
      : Math.max(intervalMs, Math.min(costMs * backoffFactor, longestPauseMs));
    const poll = async () => {
      const began = Date.now();
      let costMs: number;
      phase = "loading";
      try {
        data = await load((part) => loaded || hasEnded()
          || setState({key, data: part}));
        loaded = Date.now();
        costMs = loaded - began;
        publish();
      } catch (thrown) {
        const error = asApiError(thrown);
        data = error.status === 404 ? undefined : data;
        // Each refusal is a record in the audit log.
        costMs = error.status === 403 ? longestPauseMs : 0;
        publish(error);
      }
      if (!hasEnded()) {
        schedule(pauseAfter(costMs));
      }
    };
    poll();
    addEventListener("refresh", hurry);
    return () => {
      phase = "ended";
      clearTimeout(timer);
      removeEventListener("refresh", hurry);
      staleData.delete(self);
      dispatchEvent(new Event("staleness"));
    };
  }, [key]);
  return state.key === key ? state : {};
}

const retryMs = 2000;

/** Loads once for each `key`, and again while the cluster is unavailable. */
export function useOnce<T>(key: string, load: () => Promise<T>): Live<T> {
  const [state, setState] = useState<Live<T> & {key?: string}>({});
  useEffect(() => {
    let wanted = true;
    const attempt = () => wanted && load().then(
      (data) => wanted && setState({key, data}),
      (thrown) => {
        const error = asApiError(thrown);
        if (wanted) {
          setState({key, error});
        }
        if (error.status === 0 || error.status >= 500) {
          setTimeout(attempt, retryMs);
        }
      });
    attempt();
    return () => {
      wanted = false;
    };
  }, [key]);
  return state.key === key ? state : {};
}

const reconnectMs = 3000;
const eventTypes = ["event_stream_attached", "deployment_info",
  "deployment_success", "deployment_failed", "instance_changed_event",
  "instance_health_changed_event", "agora_canary_event",
  "agora_autoscale_event"];

/** Refreshes the page at each event of the services API at `api`. */
export function useServiceEvents(api: string) {
  const [hidden, setHidden] = useState(document.hidden);
  useEvent("visibilitychange", () => setHidden(document.hidden));
  useEffect(() => {
    const stop = new AbortController();
    const query = eventTypes.map((type) => `event_type=${type}`).join("&");
    const read = async () => {
      const reader = (await send("GET", `${api}/v2/events?${query}`,
        undefined, stop.signal)).body?.getReader();
      for (let part; (part = (await reader?.read())?.value);) {
        // A blank line only keeps the stream alive.
        if (part.length > 2) {
          refresh();
        }
      }
    };
    const follow = async () => {
      try {
        // A browser has six connections to the master for all of its windows,
        // so one of them streams. Only HTTPS and loopback have locks.
        await (isSecureContext
          ? navigator.locks.request("events", {signal: stop.signal}, read)
          : read());
      } catch {
        // Polling goes on, and reports what is wrong.
      }
      setTimeout(() => stop.signal.aborted || follow(), reconnectMs);
    };
    if (!hidden) {
      follow();
    }
    return () => stop.abort();
  }, [api, hidden]);
}

/** `value`, once it has stopped changing. */
export function useSettled<T>(value: T, delayMs = 300): T {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), delayMs);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}
