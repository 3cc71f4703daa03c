// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {render} from "preact";
import {useState} from "preact/hooks";
import {acceptInvitation, invitationInUrl} from "./data/api";
import {type Identity, IdentityContext} from "./data/cluster";
import {asApiError, get, setToken} from "./data/http";
import {useEvent, useLive} from "./data/live";
import {endLogin, finishLogin, forgetLogin} from "./data/sso";
import {Login} from "./pages/login";
import {Empty, Loaded} from "./parts/widgets";
import {Shell} from "./shell";
import "./style.css";

function Session({onLogout}: {onLogout: () => void}) {
  const live = useLive("whoami", () => get<Identity>("/agora/whoami"));
  return <Loaded live={live}>{(who) => <IdentityContext.Provider value={who}>
    <Shell onLogout={onLogout}/>
  </IdentityContext.Provider>}</Loaded>;
}

/** Asks for a token when the master has refused a request for lack of one. */
function Root({failedLogin}: {failedLogin?: string}) {
  const [refusal, setRefusal] = useState(failedLogin);
  const logOut = (why: string) => {
    forgetLogin();
    // Of several refusals at once, the first has the reason.
    setRefusal((first) => first || why);
  };
  useEvent("unauthenticated", (event: CustomEvent) => logOut(event.detail));
  return refusal === undefined
    ? <Session onLogout={() => endLogin().then(logOut)}/>
    : <Login refusal={refusal} onToken={(token) => {
      forgetLogin();
      setToken(token);
      setRefusal(undefined);
    }}/>;
}

render(<Empty>Logging in…</Empty>, document.body);
// A link that is pasted into an open tab does not load the page again.
addEventListener("hashchange", () => invitationInUrl() && location.reload());
acceptInvitation().then(finishLogin)
  .then(() => undefined, (thrown) => asApiError(thrown).message)
  .then((failure) => render(<Root failedLogin={failure}/>, document.body));
