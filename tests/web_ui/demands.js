// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Who waits, and who has displaced whom.
"use strict";
const {cluster, inBrowser} = require("./browser");

inBrowser(async ({page, see, follow, step}) => {
  await step("demands and preemptions are listed", async () => {
    await page.goto(`http://${cluster.http.master1}/ui/`);
    await follow("Demands");
    await see("never fits");
    await see("preempted for urgent");
  });
  await step("a victim shows its cause", async () => {
    await follow(/^filler/);
    await see("at priority 3");
    await see("preempted for urgent");
  });
});
