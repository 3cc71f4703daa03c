// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The steps of manage_test.py, beside those of the first week.
"use strict";
const {serveSteps} = require("./browser");
const {act, readOnce, steps} = require("./first_week");

const row = ({page}, hasText) => page.locator("tbody tr", {hasText}).first();

async function openBackups(ui) {
  await ui.follow("Volumes");
  await ui.role("link", "Backups", row(ui, "/db")).click();
}

serveSteps({
  ...steps,

  /** Returns the page's text, once it has `text`. */
  async look(ui, {url, links = [], button, text}) {
    if (url) {
      await ui.page.goto(url);
    }
    for (const name of links) {
      await ui.follow(name);
    }
    if (button) {
      await ui.role("button", button).click();
    }
    await ui.see(text, ui.page.locator("main, .login"));
    return ui.page.innerText("body");
  },

  /** Returns the text of each page in the menu, with the requests refused. */
  async tour({page, follow}) {
    const texts = {};
    const refused = [];
    page.on("response", (answer) =>
      answer.status() === 403 && refused.push(`REFUSED ${answer.url()}`));
    for (const name of await page.locator("aside nav a").allTextContents()) {
      await follow(name);
      await page.locator("h1", {hasText: name}).waitFor();
      await page.getByText("Loading…").first().waitFor({state: "detached"});
      texts[name] = await page.innerText("main") + refused.splice(0);
    }
    return texts;
  },

  async confirm(ui, {link, label, within}) {
    await ui.follow(link);
    await act(ui, label, undefined, within && row(ui, within));
  },

  async replace_secret(ui, {name, file}) {
    await ui.follow("Secrets");
    await act(ui, "Replace", (dialog) =>
      dialog.getByLabel("file").setInputFiles(file), row(ui, name));
  },

  /** The next change is made, but the page gets no answer. */
  lose_answer: ({page}) => page.route("**/agora/v1/**", async (route) => {
    await route.fetch();
    await route.abort();
  }, {times: 1}),

  /** Replaces a part of the open definition, and returns the text before. */
  async edit({page, role, see, follow}, {old, by, refusal}) {
    await follow("Edit");
    await see("It changes nothing");
    const editor = page.getByLabel("Definition in JSON");
    const text = await editor.inputValue();
    await editor.fill(text.replace(old, by));
    await see(refusal || "takes these steps");
    const shown = await page.innerText("main");
    await (refusal ? follow("Cancel") : role("button", "Deploy").click());
    await editor.waitFor({state: "detached"});
    return {text, shown};
  },

  /** Returns what the dialog says in the end. */
  async release(ui, {name, tenant, compose}) {
    await ui.follow("Projects");
    await act(ui, "Release", async (dialog) => {
      await dialog.getByLabel("Project").fill(name);
      await dialog.getByLabel("Tenant").selectOption({label: tenant});
      await dialog.getByLabel("Compose file").fill(JSON.stringify(compose));
    });
    const outcome = ui.page.getByRole("dialog", {name: "Released"});
    const text = await outcome.innerText();
    await ui.role("button", "Close", outcome).click();
    return text;
  },

  async in_project(ui, {name, label, within, fields = {}}) {
    await ui.follow("Projects");
    await ui.follow(name);
    await act(ui, label, async (dialog) => {
      for (const [key, value] of Object.entries(fields)) {
        await dialog.getByLabel(key).fill(value);
      }
    }, within && row(ui, within));
    await ui.shoot("project");
  },

  /** Returns what the dialog has listed. */
  async remove_project(ui, {name}) {
    await ui.follow("Projects");
    await ui.follow(name);
    let listed;
    await act(ui, "Remove project", async (dialog) => {
      listed = await dialog.locator("pre").innerText();
    });
    await ui.page.getByText("No projects yet").waitFor();
    return listed;
  },

  async add_machine(ui, {kind}) {
    await ui.follow("Machines");
    await act(ui, "Add machine",
      (dialog) => dialog.getByLabel("Kind").selectOption(kind));
    return readOnce(ui);
  },

  async back_up(ui) {
    await openBackups(ui);
    await act(ui, "Back up now");
    await ui.page.waitForURL(/#\/run\?/);
    await ui.see("succeeded", ui.page.locator(".heading"));
  },

  /** Returns the outcome that the page reports. */
  async restore(ui, {backup, listed}) {
    if (!listed) {
      await openBackups(ui);
    }
    await act(ui, "Restore", undefined, row(ui, backup));
    const outcome = ui.role("region", "Last restore").getByRole("status")
      .filter({hasText: backup}).filter({hasNotText: "in progress"});
    return outcome.innerText();
  },

  async move(ui, {to}) {
    await ui.follow("Volumes");
    await act(ui, "Move", (dialog) =>
      dialog.getByRole("combobox").selectOption(to), row(ui, "/db"));
  },
});
