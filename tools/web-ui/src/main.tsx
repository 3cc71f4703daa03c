// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import {render} from "preact";
import {useState} from "preact/hooks";
import {type Identity, IdentityContext} from "./data/cluster";
import {get, setToken} from "./data/http";
import {useEvent, useLive} from "./data/live";
import {Login} from "./pages/login";
import {Loaded} from "./parts/widgets";
import {Shell} from "./shell";
import "./style.css";

function Session({onLogout}: {onLogout: () => void}) {
  const live = useLive("whoami", () => get<Identity>("/agora/whoami"));
  return <Loaded live={live}>{(who) => <IdentityContext.Provider value={who}>
    <Shell onLogout={onLogout}/>
  </IdentityContext.Provider>}</Loaded>;
}

/** Asks for a token when the master has refused a request for lack of one. */
function Root() {
  const [refusal, setRefusal] = useState<string>();
  const logOut = (why: string) => {
    setToken(null);
    // Of several refusals at once, the first has the reason.
    setRefusal((first) => first || why);
  };
  useEvent("unauthenticated", (event: CustomEvent) => logOut(event.detail));
  return refusal === undefined ? <Session onLogout={() => logOut("")}/>
    : <Login refusal={refusal} onToken={(token) => {
      setToken(token);
      setRefusal(undefined);
    }}/>;
}

render(<Root/>, document.body);
