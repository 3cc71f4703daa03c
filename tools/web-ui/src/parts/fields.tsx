// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The parts of the forms that create something.
import type {ComponentChildren as Children} from "preact";
import {useContext} from "preact/hooks";
import {IdentityContext, useFrameworks} from "../data/cluster";
import {Dialog} from "./action";

export function Field({label, children}: {label: string, children: Children}) {
  return <label class="field"><span>{label}</span>{children}</label>;
}

/** Chooses the `role` of a tenant. Empty stands for the token's own. */
export function TenantField({none}: {none: string}) {
  const {role} = useContext(IdentityContext);
  const tenants = useFrameworks().data
    ?.filter((one) => one.is_tenant && one.role !== role);
  return !tenants?.length ? null : <Field label="Tenant"><select name="role">
    <option value="">{role || none}</option>
    {tenants.map((one) => <option value={one.role}>{one.name}</option>)}
  </select></Field>;
}

/** Shows credentials that cannot be read again, each with what it is for. */
export function Once({title, texts, onClose}: {
  title: string, texts: Record<string, string>, onClose: () => void,
}) {
  return <Dialog title={title} onClose={onClose}>
    <p>Copy it now; it is not shown again.</p>
    {Object.entries(texts).map(([label, text]) => <Field label={label}>
      <textarea readOnly rows={text.length > 150 ? 5 : 2} value={text}
        onFocus={(event) => event.currentTarget.select()}/>
    </Field>)}
    <form method="dialog" class="row buttons"><button>Close</button></form>
  </Dialog>;
}
