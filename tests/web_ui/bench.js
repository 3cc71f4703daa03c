// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Times each page from its URL to its first data, and the frames of a scroll.
"use strict";
const {cluster, inBrowser} = require("./browser");

const rounds = 5;

/** Runs in the page: 120 frames of 10 rows each. Returns their durations. */
async function scroll(table) {
  const frame = () => new Promise((done) =>
    table.ownerDocument.defaultView.requestAnimationFrame(done));
  const durations = [];
  for (let before = await frame(); durations.length < 120;) {
    table.scrollTop += 360;
    const now = await frame();
    durations.push(Math.round(now - before));
    before = now;
  }
  return durations.sort((a, b) => a - b);
}

inBrowser(async ({page, see, step}) => {
  for (const [route, selector, complete] of [["overview", ".chart canvas"],
    ["agents", "td a", "10,000 agents"], ["tasks", "td a"],
    ["tasks?limit=10000", "td a"]]) {
    await step(route.replace(/\W/g, " "), async () => {
      const times = [];
      while (times.length < rounds) {
        await page.goto("about:blank");
        const began = Date.now();
        await page.goto(`http://${cluster.http.master1}/ui/#/${route}`);
        await page.locator(selector).first().waitFor();
        times.push(Date.now() - began);
      }
      console.log(`${route}: first view after ${times.join(", ")} ms`);
      if (complete) {
        await see(complete);
      }
      if (route !== "overview") {
        const frames = await page.locator(".table").evaluate(scroll);
        console.log(`  frames: p50 ${frames[60]}, p95 ${frames[114]} ms`);
      }
    });
  }
});
