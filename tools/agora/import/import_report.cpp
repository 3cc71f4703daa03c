// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/import/import_report.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/job/model/job_id.hpp"
#include "actors/projects/site/site_edits.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/yaml/yaml_writer.hpp"

#include <algorithm>
#include <set>

namespace agora {

namespace {

std::string outcome_of(const imported_object& one) {
  if (!one.decisions.empty())
    return "undecided";
  return one.adaptations.empty() ? "unchanged" : "adapted";
}

auto count_outcome(const import_report& report, const std::string& outcome) {
  return std::ranges::count(report.objects, outcome, outcome_of);
}

/// Texts quote the source, so a line break in one must not end a comment.
std::string prefixed_lines(const char* prefix,
                           const std::vector<std::string>& texts) {
  std::string lines;
  for (const auto& text : texts)
    lines.append(prefix).append(printable(text)).append("\n");
  return lines;
}

std::string report_entry(const imported_object& one) {
  auto text = outcome_of(one);
  text.resize(sizeof("undecided "), ' ');
  text += printable(one.object.name());
  if (!one.decisions.empty() && !one.file.empty())
    text += " (" + one.file + ")";
  return text + "\n" + prefixed_lines("    adapted: ", one.adaptations)
         + prefixed_lines("    decide: ", one.decisions);
}

/// "80,10000-10002".
std::string service_ports_in(const import_report& report) {
  std::set<double> ports;
  for (const auto& one : report.objects)
    if (!one.object.fields["requirePorts"].is_true())
      for (const auto& port : named_service_ports({one.object}))
        ports.insert(port.number());
  std::vector<std::string> runs;
  for (auto port : ports) {
    if (runs.empty() || !ports.contains(port - 1))
      runs.push_back(to_json(port));
    else if (!ports.contains(port + 1))
      runs.back() += "-" + to_json(port);
  }
  return join_words(runs, ",");
}

/// A tenant's site has only the roles below its own.
void fit_into_tenant(import_report& report) {
  for (auto& one : report.objects) {
    auto& object = one.object;
    if (object.kind == "group")
      object.tenant = report.tenant;
    if (object.kind == "role" && !object.fields.is_null()
        && !object.id.starts_with(report.tenant + "/")) {
      one.decisions.push_back("only the site above the tenant can set "
                              + to_json(object.fields));
      object.fields = {};
    }
  }
  auto ports = service_ports_in(report);
  report.notes.push_back(
    "the files are for tenant " + report.tenant
    + (ports.empty() ? ""
                     : "; create or update it with --service-ports " + ports));
}

} // namespace

site_files render_import(import_report& report) {
  if (!report.tenant.empty())
    fit_into_tenant(report);
  site_objects ready;
  for (const auto& one : report.objects)
    if (one.decisions.empty() && !one.object.fields.is_null())
      ready.push_back(one.object);
  auto files = render_site(ready, report.tenant);
  size_t invalid_ids = 0;
  for (auto& one : report.objects) {
    const auto& object = one.object;
    if (object.fields.is_null())
      continue;
    if (one.decisions.empty()) {
      if (auto path = site_path_of(object); files.contains(path))
        one.file = path;
      continue;
    }
    // An invalid id may be too long for a file's name.
    const auto valid_id = object.kind == "job" ? jobs::resolve_job_id(object.id)
                                               : service::resolve_id(object.id);
    one.file
      = valid_id == object.id && object.id != "/"
          ? site_path_of(object) + ".todo"
          : "invalid-ids/" + std::to_string(++invalid_ids) + ".yaml.todo";
    auto document = object.fields;
    if (object.kind == "job")
      document.set("kind", object.kind);
    if (!object.tenant.empty())
      document.set("tenant", object.tenant);
    files[one.file]
      = "# Settle these, then remove .todo from the file's name:\n"
        + prefixed_lines("# - ", one.decisions) + to_yaml(document);
  }
  files["report.txt"] = import_report_text(report);
  return files;
}

status check_import_complete(const import_report& report) {
  auto count
    = std::ranges::count_if(report.objects, [](const imported_object& one) {
        return !one.decisions.empty() && one.object.kind != "agent"
               && one.object.kind != "framework";
      });
  if (count == 0)
    return {};
  return fail(errc::conflict,
              "the files are written, but `agora apply` would leave out "
                + std::to_string(count) + " undecided "
                + (count == 1 ? "definition" : "definitions")
                + "; see report.txt");
}

std::string import_report_text(const import_report& report) {
  std::string text;
  std::string totals;
  for (const auto* outcome : {"unchanged", "adapted", "undecided"}) {
    for (const auto& one : report.objects)
      if (outcome_of(one) == outcome)
        text += report_entry(one);
    totals += (totals.empty() ? "" : ", ")
              + std::to_string(count_outcome(report, outcome)) + " " + outcome;
  }
  return text + prefixed_lines("note: ", report.notes) + totals + "\n";
}

json_value import_report_json(const import_report& report) {
  auto entry = [](const imported_object& one) {
    return json_object{{"kind", one.object.kind},
                       {"id", one.object.id},
                       {"outcome", outcome_of(one)},
                       {"file", one.file},
                       {"adaptations", to_json_array(one.adaptations)},
                       {"decisions", to_json_array(one.decisions)}};
  };
  return json_object{{"objects", to_json_array(report.objects, entry)},
                     {"notes", to_json_array(report.notes)}};
}

} // namespace agora
