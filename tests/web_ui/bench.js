// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Times each page from its URL to its first data, and the frames of a scroll.
"use strict";
const {cluster, inBrowser} = require("./browser");

const rounds = 5;

/* global document */

/** Runs in the page: the milliseconds since its navigation began. */
function timeIfShown(selector) {
  return document.querySelector(selector) && performance.now();
}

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
        await page.goto(`http://${cluster.http.master1}/ui/#/${route}`);
        // Each frame, by the page's clock: a locator polls only every 500 ms.
        const shown = await page.waitForFunction(timeIfShown, selector);
        times.push(Math.round(await shown.jsonValue()));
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
