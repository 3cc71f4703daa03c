// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The URL's fragment holds the page and all its choices, so it can be shared.
import type {ServiceKey} from "./data/services";
import {type Query, withQuery} from "./data/http";

export function currentPage(): string {
  return location.hash.slice(2).split("?")[0] || "overview";
}

function parameters() {
  return new URLSearchParams(location.hash.replace(/^[^?]*/, ""));
}

export function parameter(name: string): string {
  return parameters().get(name) ?? "";
}

export function link(page: string, query: Query = {}): string {
  return withQuery(`#/${page}`, query);
}

/** The current page, with some parameters changed. */
export function linkWith(changes: Query): string {
  return link(currentPage(), {...Object.fromEntries(parameters()), ...changes});
}

/** Changes parameters without a new entry in the history. */
export function setParameters(changes: Query) {
  history.replaceState(null, "", linkWith(changes));
  dispatchEvent(new Event("hashchange"));
}

export function serviceLink({framework, kind, id}: ServiceKey, page = "app") {
  return link(page, {framework, id, kind: kind === "pod" ? kind : ""});
}

export function serviceInUrl(): ServiceKey {
  return {framework: parameter("framework"), id: parameter("id"),
    kind: parameter("kind") === "pod" ? "pod" : "app"};
}
