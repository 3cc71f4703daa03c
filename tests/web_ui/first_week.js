// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// What a user does in the first week, as steps that visitor.py calls.
"use strict";
const {serveSteps} = require("./browser");

/** Opens the dialog of the button `label`, lets `fill` use it, and confirms. */
async function act({page, role, shoot}, label, fill = () => {},
  within = page) {
  const dialog = page.getByRole("dialog");
  await role("button", label, within).click();
  await fill(dialog);
  const confirmed = await dialog.elementHandle();
  await role("button", label, dialog).click({trial: true});
  await shoot(`dialog-${label}`);
  await role("button", label, dialog).click();
  await confirmed.waitForElementState("hidden");
}

/** Reads and closes the dialog that shows a credential once. */
async function readOnce({page, role, shoot}) {
  const dialog = page.getByRole("dialog", {name: /^The new/});
  const text = await dialog.getByRole("textbox").first().inputValue();
  await shoot(`dialog-${await dialog.getAttribute("aria-label")}`);
  await role("button", "Close", dialog).click();
  return text;
}

async function create({page, role, follow}, kind, definition) {
  await follow(kind === "app" ? "Apps" : "Jobs");
  await follow(`Create ${kind}`);
  await page.getByLabel("Definition in JSON").fill(JSON.stringify(definition));
  await page.getByText(`create ${kind} ${definition.id}`).waitFor();
  await role("button", "Deploy").click();
  await role("heading", definition.id).waitFor();
}

async function openApp({page, role, follow}, id) {
  await follow("Apps");
  await page.locator(`td a[href$="id=${id}"]`).click();
  await role("heading", id).waitFor();
}

const steps = {
  /** Returns the page's address afterwards. */
  async log_in({page, role}, {link}) {
    await page.goto(link);
    await role("button", "Log out").waitFor();
    return page.url();
  },

  async set_secret(ui, {name, value, tenant}) {
    await ui.follow("Secrets");
    await act(ui, "Set secret", async (dialog) => {
      await dialog.getByLabel("Name").fill(name);
      await dialog.getByLabel("Value").fill(value);
      if (tenant) {
        await dialog.getByLabel("Tenant").selectOption(tenant);
      }
    });
    await ui.role("cell", name).waitFor();
  },

  async deploy_app(ui, {definition}) {
    await create(ui, "app", definition);
    await ui.see("fine", ui.page.locator(".heading"));
  },

  /** Waits for a line with `text` in the app's log, and returns the log. */
  async read_logs(ui, {app, text}) {
    await openApp(ui, app);
    await ui.follow("logs");
    await ui.see(text, ui.role("log"));
    return ui.role("log").innerText();
  },

  create_job: (ui, {definition}) => create(ui, "job", definition),

  /** Waits for the run's success and for `text`, and returns its output. */
  async run_job(ui, {job, text}) {
    await ui.follow("Jobs");
    await ui.follow(job);
    await act(ui, "Run now");
    await ui.page.waitForURL(/#\/run\?/);
    await ui.see("succeeded", ui.page.locator(".heading"));
    await ui.see(text, ui.role("log"));
    return ui.role("log").innerText();
  },

  /** Returns the token, or with `invite` the link. */
  async create_token(ui, {name, level, tenant, project, days, invite}) {
    await ui.follow("Tokens");
    await act(ui, "Create token", async (dialog) => {
      await dialog.getByLabel("Name").fill(name);
      await dialog.getByLabel("Level").selectOption(level.toUpperCase());
      await dialog.getByLabel("Project").fill(project || "");
      await dialog.getByLabel("Days").fill(String(days || ""));
      await dialog.getByLabel("Invite").setChecked(Boolean(invite));
      if (tenant) {
        await dialog.getByLabel("Tenant").selectOption(tenant);
      }
    });
    return readOnce(ui);
  },
};

module.exports = {act, readOnce, steps};
if (require.main === module) {
  serveSteps(steps);
}
