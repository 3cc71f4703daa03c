// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import type {Amounts} from "./data/cluster";

const numbers = new Intl.NumberFormat("en", {maximumFractionDigits: 2});

export function number(value: number): string {
  return numbers.format(value);
}

export function counted(count: number, thing: string): string {
  return `${number(count)} ${thing}${count === 1 ? "" : "s"}`;
}

export function bytes(count: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(count, 1)) / 10), 5);
  return `${number(Number((count / 1024 ** power).toFixed(1)))} ${
    units[power]}`;
}

export function amount(name: string, value = 0): string {
  return name === "mem" || name === "disk" ? bytes(value * 2 ** 20)
    : number(value);
}

export function amounts(all: Amounts = {}): string {
  return Object.entries(all).filter(([, value]) => value).sort()
    .map(([name, value]) => `${amount(name, value)} ${name}`).join(", ") || "–";
}

/** @param time Seconds since the Unix epoch, or ISO 8601. */
function toDate(time: number | string): Date {
  return new Date(typeof time === "number" ? time * 1000 : time);
}

export function duration(milliseconds: number): string {
  const seconds = Math.max(0, milliseconds / 1000);
  const [size, unit] = seconds < 120 ? [1, "s"] : seconds < 7200 ? [60, "min"]
    : seconds < 172_800 ? [3600, "h"] : [86_400, "d"];
  return `${Math.floor(seconds / size)} ${unit}`;
}

export function ago(time?: number | string): string {
  return time ? `${duration(Date.now() - toDate(time).getTime())} ago` : "–";
}

export function until(time?: string): string {
  return time ? `in ${duration(Date.parse(time) - Date.now())}` : "–";
}

/** In the browser's time zone; Swedish has the order of ISO 8601. */
export function dateTime(time: number | string): string {
  return toDate(time).toLocaleString("sv");
}

/** With the zone's name. The browser's stands in for one that it lacks. */
export function zonedTime(time: string, timeZone?: string): string {
  try {
    return toDate(time).toLocaleString("sv",
      {timeZone, dateStyle: "short", timeStyle: "long"});
  } catch {
    return zonedTime(time);
  }
}

export function matches(search: string, ...texts: string[]): boolean {
  const wanted = search.trim().toLowerCase();
  return !wanted || texts.some((text) => text.toLowerCase().includes(wanted));
}
