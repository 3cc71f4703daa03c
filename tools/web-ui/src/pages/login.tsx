// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
export function Login({refusal, onToken}: {
  refusal: string, onToken: (token: string) => void,
}) {
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.target as HTMLFormElement);
    onToken(String(fields.get("token")).trim());
  };
  return <form class="card login" onSubmit={submit}>
    <h1 class="brand"><img src="/ui/icon.svg" alt=""/>Log in to Agora</h1>
    <label>Token <input type="password" name="token" required autofocus
      pattern="[ -~]+" autocomplete="off"/></label>
    {refusal && <p class="notice bad" role="alert">{refusal}</p>}
    <button class="primary">Log in</button>
    <p class="muted">An administrator makes one with <code>agora token
      create</code>. It is kept until you close this tab.</p>
  </form>;
}
