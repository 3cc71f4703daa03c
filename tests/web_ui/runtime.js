// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The actors of a framework that has no HTTP port.
"use strict";
const {cluster, inBrowser} = require("./browser");

inBrowser(async ({page, role, see, follow, step}) => {
  await step("a framework is found by its name", async () => {
    await page.goto(`http://${cluster.http.master1}/ui/`);
    await follow("Runtime");
    await see("allocator", page.locator("td"));
    await role("searchbox", "Host, agent or framework").fill("run sleeper");
    await see("framework-driver", page.locator("td"));
  });
});
