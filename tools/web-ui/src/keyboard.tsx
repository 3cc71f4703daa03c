// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useRef, useState} from "preact/hooks";
import {useEvent} from "./data/live";
import {Dialog} from "./parts/action";
import {link} from "./route";

/** The page, its name, and the key that opens it after "g". */
export const everydaySections = [
  ["overview", "Overview", "o"], ["projects", "Projects", "p"],
  ["apps", "Apps", "a"], ["jobs", "Jobs", "j"],
  ["secrets", "Secrets", "s"], ["volumes", "Volumes", "v"],
  ["domains", "Domains", "u"], ["agents", "Machines", "n"],
  ["tokens", "Tokens", "c"], ["history", "History", "h"],
  ["notifications", "Notifications", "m"],
] as const;

export const kernelSections = [
  ["tasks", "Tasks", "t"], ["demands", "Demands", "d"],
  ["frameworks", "Frameworks", "f"], ["reservations", "Reservations", "r"],
  ["endpoints", "Endpoints", "e"], ["network", "Network", "w"],
  ["runtime", "Runtime", "i"],
] as const;

const sections = [...everydaySections, ...kernelSections];

function focusRow(step: number) {
  const rows = [...document.querySelectorAll(
    "main :is(tr, .problems > li):has(a)")];
  const at = rows.findIndex((row) => row.contains(document.activeElement));
  rows[at + step]?.querySelector("a")?.focus();
}

/** Handles the shortcuts, and shows the button that lists them. */
export function Keyboard() {
  const [open, setOpen] = useState(false);
  const previous = useRef("");
  useEvent("keydown", (event: KeyboardEvent) => {
    if (event.ctrlKey || event.metaKey || event.altKey
      || (event.target as Element).closest("input, textarea, select, dialog")) {
      return;
    }
    const section = previous.current === "g"
      && sections.find(([, , key]) => key === event.key);
    previous.current = event.key;
    if (section) {
      location.hash = link(section[0]);
    } else if (event.key === "/") {
      event.preventDefault();
      document.getElementById("search")?.focus();
    } else if (event.key === "j" || event.key === "k") {
      focusRow(event.key === "j" ? 1 : -1);
    } else if (event.key === "?") {
      setOpen(true);
    }
  });
  const keys = [["/", "Search"], ["j, k", "Next and previous row"],
    ...sections.map(([, name, key]) => [`g ${key}`, name]), ["?", "This list"]];
  return <>
    <button onClick={() => setOpen(true)}>Shortcuts</button>
    {open && <Dialog title="Keyboard shortcuts" onClose={() => setOpen(false)}>
      {keys.map(([key, what]) => <p><kbd>{key}</kbd> {what}</p>)}
      <form method="dialog" class="row buttons"><button>Close</button></form>
    </Dialog>}
  </>;
}
