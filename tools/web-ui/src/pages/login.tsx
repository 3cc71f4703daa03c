// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {useState} from "preact/hooks";
import {asApiError, get} from "../data/http";
import {useLive} from "../data/live";
import {beginLogin, type SsoSettings} from "../data/sso";

export function Login({refusal, onToken}: {
  refusal: string, onToken: (token: string) => void,
}) {
  const sso = useLive("sso", () => get<SsoSettings>("/agora/sso"), 10_000).data;
  const [failure, setFailure] = useState("");
  const [isWaiting, setWaiting] = useState(false);
  const begin = (settings: SsoSettings) => {
    setWaiting(true);
    beginLogin(settings)
      .catch((thrown) => setFailure(asApiError(thrown).message))
      .finally(() => setWaiting(false));
  };
  const notice = failure || refusal;
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.target as HTMLFormElement);
    onToken(String(fields.get("token")).trim());
  };
  return <form class="card login" onSubmit={submit}>
    <h1 class="brand"><img src="/ui/icon.svg" alt=""/>Log in to Agora</h1>
    {notice && <p class="notice bad" role="alert">{notice}</p>}
    {sso && <button type="button" class="primary" disabled={isWaiting}
      onClick={() => begin(sso)}>Log in with single sign-on</button>}
    <label>Token <input type="password" name="token" required autofocus
      pattern="[ -~]+" autocomplete="off"/></label>
    <button class={sso ? "" : "primary"}>Log in</button>
    <p class="muted">An administrator makes a token under Tokens, or with <code>
      agora token create</code>. It is kept until you close this tab.</p>
  </form>;
}
