// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import type {ComponentChildren as Children} from "preact";
import {useLayoutEffect, useRef, useState} from "preact/hooks";
import {type ApiError, asApiError} from "../data/http";
import {refresh} from "../data/live";
import {Failure} from "./widgets";

export function Dialog({title, onClose, children}: {
  title: string, onClose: () => void, children: Children,
}) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  return <dialog ref={dialog} aria-label={title} onClose={onClose}>
    <h2>{title}</h2>{children}
  </dialog>;
}

/** `force` overrides a running deployment. */
type Change = (force: "true" | "", fields: FormData) => Promise<unknown>;

/** Makes a change on submit, and shows why it was refused. */
export function ChangeForm({label, change, danger, disabled, cancel, children}:
  {
    label: string, change: Change, danger?: boolean, disabled?: boolean,
    cancel: Children, children: Children,
  }) {
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState<ApiError>();
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.target as HTMLFormElement);
    setBusy(true);
    change(fields.has("force") ? "true" : "", fields)
      .then(refresh, (thrown) => setError(asApiError(thrown)))
      .finally(() => setBusy(false));
  };
  const locked = error?.code === "locked";
  return <form onSubmit={submit}>
    {children}
    {locked ? <p class="notice warn" role="alert">
      A deployment is still running. <label>
        <input type="checkbox" name="force"/> Cancel it, and make this change
      </label>
    </p> : error && <Failure error={error}/>}
    <div class="row buttons">
      {cancel}
      <button class={danger ? "danger" : "primary"} disabled={busy || disabled}>
        {label}
      </button>
    </div>
  </form>;
}

/** A button that asks first. Its children say what will happen. */
export function Action({label, title, change, danger, primary, disabled,
  children}: {
  label: string, title: string, change: Change, danger?: boolean,
  primary?: boolean,
  /** Whether it cannot be confirmed yet. */
  disabled?: boolean, children: Children,
}) {
  const [open, setOpen] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  const close = () => {
    setOpen(false);
    // The page is inert until the dialog is gone.
    setTimeout(() => button.current?.focus());
  };
  return <>
    <button ref={button} class={primary ? "primary" : ""}
      onClick={() => setOpen(true)}>{label}</button>
    {open && <Dialog title={title} onClose={close}>
      <ChangeForm label={label} danger={danger} disabled={disabled}
        change={(force, fields) => change(force, fields).then(close)}
        cancel={<button type="button" onClick={close}>Cancel</button>}>
        {children}
      </ChangeForm>
    </Dialog>}
  </>;
}

const endingLimit = 8;

/** The tasks that a change ends. */
export function Ending({tasks}: {tasks: string[]}) {
  return <ul class="lines mono">
    {tasks.slice(0, endingLimit).map((id) => <li>{id}</li>)}
    {tasks.length > endingLimit && <li>{tasks.length - endingLimit} more</li>}
  </ul>;
}
