// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"
#include "tools/agora/client/login_file.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/context_commands.hpp"
#include "tools/agora/commands/tool_commands.hpp"
#include "tools/agora/output/terminal.hpp"

#include <sys/ioctl.h>

#include <cctype>
#include <csignal>
#include <unistd.h>

namespace agora {

namespace {

/// A test checks that every command has an example, and that each one parses.
constexpr std::string_view tool_examples = R"(Everyday commands:
app deploy -f web.yaml --wait
app list -o json
app show /shop/web
app edit /shop/web
app wait /shop/web
app stats /shop/web
app scale /shop/web 3
app restart /shop/web --wait
app promote /shop/web --full
app versions /shop/web
app rollback /shop/web --wait
app logs /shop/web --stderr
app destroy /shop --group
app deleted
app restore /shop/db
app forget /shop/db
app wipe /shop/db db.3f9a1c
job run /etl/load --wait
job deploy -f load.yaml
job list /etl
job show /etl/load
job runs /etl/load --active
job logs /etl/load -f
job backfill /etl/extract --from 2027-01-01 --to 2027-01-07 --wait
job backfills /etl/extract
job retry etl.load.20270131T023000Z
job stop /etl/load
job suspend /etl/load
job resume /etl/load
job remove /etl/load
apply -f site/ --dry-run
up --wait
down -p shop --volumes
project releases shop
project rollback shop --wait
project cancel shop --wait
project list
project remove staging --dry-run
project set shop TAG=2 DB_PASSWORD
project set shop --file production.env --secret STRIPE_KEY
project set shop CHECKOUT=off --release --wait
project unset shop TAG
project share shop db/password reports
project branch shop main
project variables shop --show-values
tasks --app /shop --all
logs /shop -f --since 10m --grep timeout
logs /shop/web --previous --tail 50
exec -it /shop/web -- sh
forward /shop/db 5432
run --image alpine -- uname -a
run --like /shop/web -it -- ./manage.py shell
explain app /shop/web
explain job /etl/load
explain connection /shop/web db:5432
explain framework spark
history --app /shop --since 9am
secret set db-password < password.txt
secret list
secret remove db-password
status
doctor
login --context staging file://invitation.txt
Workload commands:
task web.3f9a1c
cp /shop/web:/var/www/uploads .
top --once
advise /shop
advise /shop/web --apply --wait
kill web.3f9a1c
deployments
endpoints
events -f
notify add ops --webhook https://example.com/hook --on crashing,job-failed
notify list
notify test ops
notify remove ops
batch -f commands.txt --retries 2
new --base python:3.15-slim
compose up -d
compose down
compose config
export --out site/
import --crontab jobs.cron --out site/
Access commands:
context use staging
context list
context current
context add lab --master 10.0.0.1:7050
context remove lab
logout --context staging
whoami
token create --tenant shop --invite
token list
token revoke 3f9a1c7e
sso set --issuer https://id.example.com --client-id agora
sso show
sso grant developers --tenant shop
sso revoke developers --tenant shop
sso remove
policy set shop --hosts shop.example.com
policy list
policy remove shop
audit --refusals --since 2h
security rotate --wait
security update-ca
node revoke S3
Cluster commands:
agents -o wide
runtime 10.0.0.1
drill --lose rack=a
drain S3 --wait
deactivate S3
reactivate S3
rebalance --dry-run
gone S3
masters list
masters add 4=10.0.0.4:7050
masters remove 2
masters transfer 3
network show /shop
network enable --encrypt
network disable
certificate configure --acme-email ops@example.com
certificate list
certificate retry
certificate disable
name set agora.example
name show
name clear
backup cluster.backup
orphans list
orphans adopt TASK_ID
orphans kill TASK_ID
orphans confirm
log status
log show --from 100 --to 120
log verify
log snapshot --keep 1000
Resource commands:
tenant create shop --limit cpus:16
tenant list
tenant show shop
tenant update shop --weight 2
tenant remove shop
usage --since 30d --by app
roles
quota set shop --guarantee cpus:4
quota remove shop
weight set shop 2
demands
reservations --agent S3
reserve S3 disk:1024 --role shop
unreserve S3 all --role shop
volumes --agent S3
volume create S3 db --role shop --size 512 --path data
volume create media --driver example.csi --size 1TiB
volume resize S3 db --size 1024
volume destroy S3 db
volume move /shop/db --to S4
volume retained shop
volume purge shop all
volume backup /shop/db
volume backups /shop/db
volume verify /shop/db
volume restore /shop/db --at 03:00
volume forget /shop/db
repository add offsite /mnt/backups --password-file password.txt
repository list
repository remove offsite
Framework commands:
frameworks --tree
framework new queue
framework deploy -f framework.json --wait
framework call queue GET /items
framework start agora-postgres
framework restart queue
framework remove queue
actors deploy /bank build/bank --wait
actors list
actors show /bank account/42
actors call /bank account/42 GetBalance
actors letters /bank --retry
actors url /bank
actors backup /bank bank.backup
actors destroy /bank
offers
state queue --prefix jobs/
teardown queue
Tool commands:
completion bash
schema app
version)";

constexpr std::string_view foreign_tool_words = R"(init agorad init
join agorad join
leave agorad leave
local agorad local
pods agora tasks
nodes agora agents
services agora app list
rollout agora app wait
ls agora app list
list agora app list
secret:create agora secret set
secret:add agora secret set
app:create agora app deploy
job:create agora job deploy
explain:/ agora explain app
log:/ agora logs
config agora context)";

/// @param setting Such as "agora app show ID".
std::optional<std::vector<std::string>>
names_to_complete(const tool_commands& tool, const std::string& setting) {
  auto words = split_words(setting);
  auto takes = [&](const char* kind, const char* argument) {
    return words.back() == kind || words.back() == argument
           || (words.back() == "ID" && std::ranges::count(words, kind) > 0);
  };
  if (takes("context", "CONTEXT"))
    return context_names();
  auto is_task = takes("task", "TASK") || takes("kill", "FROM")
                 || (setting.starts_with("agora logs ")
                     && std::isupper(words.back()[0]) != 0);
  if (!is_task && !takes("app", "APP") && !takes("job", "JOB"))
    return std::nullopt;
  std::vector<std::string> names;
  if (own_context.name != "default" && !read_login())
    return names;
  // The user's shell hangs meanwhile, so one limit covers all requests.
  std::signal(SIGALRM, [](int) {
    _exit(0);
  });
  ::alarm(2);
  services_client api{tool.settings, tool.app.services};
  auto add = [&](const result<json_value>& answer, const char* key) {
    if (answer)
      for (const auto& one : (*answer)[key].items())
        names.push_back(one["id"].text());
  };
  if (is_task || takes("app", "APP"))
    add(api.get("/agora/health"), "services");
  if (is_task || takes("job", "JOB"))
    add(api.get_pages("/agora/jobs?", "jobs"), "jobs");
  return names;
}

} // namespace

void tool_commands::add_guide() {
  add_context_commands(line, settings);
  add_completion_command(line);
  auto& guide = *line.declared().guide;
  guide.examples = tool_examples;
  guide.foreign_words = foreign_tool_words;
  guide.names = std::bind_front(names_to_complete, std::cref(*this));
  guide.prepare = [this](const std::vector<std::string>& commands) {
    if (winsize size{}; settings.output == "table"
                        && ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0)
      terminal_columns = size.ws_col;
    settings.masters = named_masters.addresses;
    auto bad = choose_context(line, settings);
    relay::choose(settings.masters);
    if (const auto& first = settings.masters.front();
        (first.port == 80 || first.port == 443) && !relay::is_server(first))
      std::fprintf(stderr, "agora: warning: a cluster's name is https://%s\n",
                   first.host.c_str());
    for (const auto& part : {settings.tenant, app.services})
      cluster_in_prompts += part.empty() ? "" : ", " + part;
    for (const auto* needs_none :
         {"context", "login", "completion", "schema", "new", "version"})
      if (bad && commands[0] == needs_none && code_of(bad) == errc::not_found)
        return status{};
    return bad;
  };
}

} // namespace agora
