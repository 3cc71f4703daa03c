// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/log_views.hpp"

#include "runtime/base/utf8.hpp"
#include "storage/consensus/log_entry.hpp"
#include "tools/agora/output/divergence_view.hpp"
#include "tools/agora/output/human.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <vector>

namespace agora {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

/// Of the summary of an entry; what is behind is left out.
constexpr size_t summary_columns = 120;

/// Of one text within it.
constexpr size_t value_columns = 40;

/// Messages within messages are gone into so deep.
constexpr int summary_depth = 2;

std::string shortened(std::string text, size_t columns) {
  text = printable(text);
  return text.size() <= columns ? text : std::string{cut_text(text, columns)} + "...";
}

/// An id is a message with one text in it.
const FieldDescriptor* id_field(const Message& message) {
  auto* type = message.GetDescriptor();
  auto* value = type->field_count() == 1 ? type->field(0) : nullptr;
  return value != nullptr && !value->is_repeated()
             && value->type() == FieldDescriptor::TYPE_STRING
           ? value
           : nullptr;
}

std::string scalar_text(const Message& message, const FieldDescriptor* field) {
  auto* values = message.GetReflection();
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return std::to_string(values->GetInt32(message, field));
    case FieldDescriptor::CPPTYPE_INT64:
      return std::to_string(values->GetInt64(message, field));
    case FieldDescriptor::CPPTYPE_UINT32:
      return std::to_string(values->GetUInt32(message, field));
    case FieldDescriptor::CPPTYPE_UINT64:
      return std::to_string(values->GetUInt64(message, field));
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return human_number(values->GetDouble(message, field));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return human_number(values->GetFloat(message, field));
    case FieldDescriptor::CPPTYPE_BOOL:
      return values->GetBool(message, field) ? "true" : "false";
    case FieldDescriptor::CPPTYPE_ENUM:
      return values->GetEnum(message, field)->name();
    default: {
      auto text = values->GetString(message, field);
      return field->type() == FieldDescriptor::TYPE_BYTES
               ? std::to_string(text.size()) + " bytes"
               : shortened(std::move(text), value_columns);
    }
  }
}

void summarize(const Message& message, int depth, std::string& out) {
  std::vector<const FieldDescriptor*> fields;
  auto* values = message.GetReflection();
  values->ListFields(message, &fields);
  for (auto* field : fields) {
    if (out.size() > summary_columns)
      return;
    auto add = [&](const std::string& value) {
      out += (out.empty() ? "" : " ") + field->name() + "=" + value;
    };
    if (field->is_repeated()) {
      add("(" + std::to_string(values->FieldSize(message, field)) + ")");
    } else if (field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE) {
      add(scalar_text(message, field));
    } else {
      auto& part = values->GetMessage(message, field);
      if (auto* id = id_field(part))
        add(scalar_text(part, id));
      else if (depth > 1)
        summarize(part, depth - 1, out);
    }
  }
}

std::string padded(const std::string& text, size_t width, bool right = false) {
  auto columns = display_width(text);
  std::string blanks(columns < width ? width - columns : 0, ' ');
  return right ? blanks + text : text + blanks;
}

std::string entry_line(const std::string& index, const std::string& term,
                       const std::string& time, const std::string& type,
                       const std::string& summary) {
  auto line = padded(index, 10, true) + "  " + padded(term, 6, true) + "  "
              + padded(time, 20) + "  " + padded(type, 23)
              + (summary.empty() ? "" : "  " + summary);
  while (line.ends_with(' '))
    line.pop_back();
  return line + "\n";
}

table_cell role_cell(const inspection::LogCopy& copy) {
  if (copy.role() == "leader")
    return {copy.role(), tone::good};
  if (copy.role() == "stranger")
    return {copy.role(), tone::warning};
  return {copy.role()};
}

std::string newest_digest(const session::LogStatus& status) {
  return status.digests().empty()
           ? "-"
           : digest_text(status.digests().rbegin()->digest());
}

} // namespace

std::string digest_text(uint64_t digest) {
  return fmt::format("{:016x}", digest);
}

std::string view_of(const inspection::LogReport& logs,
                    const view_style& style) {
  table rows{{{"MASTER", true},
              {"WHERE"},
              {"ROLE"},
              {"TERM", true},
              {"FIRST", true},
              {"LAST", true},
              {"COMMIT", true},
              {"APPLIED", true},
              {"STORED", true},
              {"LAG", true},
              {"DIGEST"}}};
  std::string problems;
  for (auto& copy : logs.logs()) {
    auto& stands = copy.status();
    if (!copy.problem().empty())
      problems += painted(printable(copy.where() + ": " + copy.problem()), tone::bad,
                          style.colour)
                  + "\n";
    if (stands.has_divergence())
      problems
        += painted(divergence_summary(stands.number(), stands.divergence()),
                   tone::bad, style.colour)
           + "\n";
    auto number = stands.number() == 0 ? "-" : std::to_string(stands.number());
    if (!copy.has_status() || stands.term() == 0) {
      rows.add({number,
                copy.where(),
                {copy.role().empty() ? "no answer" : copy.role(), tone::bad},
                "-",
                "-",
                "-",
                "-",
                "-",
                "-",
                "-",
                "-"});
      continue;
    }
    rows.add({number,
              copy.where(),
              role_cell(copy),
              std::to_string(stands.term()),
              std::to_string(stands.first_index()),
              std::to_string(stands.last_index()),
              std::to_string(stands.commit_index()),
              std::to_string(stands.applied_index()),
              std::to_string(stands.stored_index()),
              {std::to_string(copy.lag()),
               copy.lag() == 0 ? tone::plain : tone::warning},
              newest_digest(stands)});
  }
  return rows.render(style.colour) + problems;
}

std::string view_of(const inspection::LogAgreement& agreement,
                    const view_style& style) {
  table rows{{{"WHERE"}, {"AGREES UNTIL", true}, {"PROBLEM"}}};
  for (auto& copy : agreement.copies())
    rows.add(
      {copy.where(),
       copy.agrees_until() == 0 ? "-" : std::to_string(copy.agrees_until()),
       {copy.problem(), tone::warning}});
  auto text = rows.render(style.colour);
  if (agreement.problem().empty())
    return text + painted("all agree", tone::good, style.colour) + "\n";
  return text
         + painted(agreement.problem(),
                   agreement.agree() ? tone::warning : tone::bad, style.colour)
         + "\n";
}

std::string shown_entries_head(const view_style& style) {
  return painted(entry_line("INDEX", "TERM", "TIME", "TYPE", "WHAT"),
                 tone::heading, style.colour);
}

std::string line_of(const inspection::ShownEntry& entry,
                    const view_style& style) {
  auto type = entry.kind();
  std::string time = "-";
  std::string what;
  if (entry.has_entry()) {
    std::vector<const FieldDescriptor*> fields;
    auto* values = entry.entry().GetReflection();
    values->ListFields(entry.entry(), &fields);
    time = human_time(entry.entry().proposed_ns());
    for (auto* field : fields)
      if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
        type = field->name();
        what = summary_of(values->GetMessage(entry.entry(), field));
      }
  } else if (entry.has_configuration()) {
    for (auto& member : entry.configuration().members())
      what += (what.empty() ? "" : " ") + std::to_string(member.number()) + "="
              + member.address() + (member.learner() ? " (learns)" : "");
  }
  if (!entry.problem().empty())
    what = entry.problem();
  if (!entry.committed())
    what = "(not committed) " + what;
  auto line
    = entry_line(std::to_string(entry.index()), std::to_string(entry.term()),
                 time, type, shortened(what, summary_columns));
  return entry.committed() ? line : painted(line, tone::dim, style.colour);
}

inspection::ShownEntry shown_entry(uint64_t index, uint64_t term, uint32_t kind,
                                   const std::string& payload, bool committed) {
  inspection::ShownEntry shown;
  shown.set_index(index);
  shown.set_term(term);
  shown.set_committed(committed);
  auto unreadable = false;
  switch (static_cast<entry_kind>(kind)) {
    case entry_kind::command:
      shown.set_kind("command");
      unreadable = !shown.mutable_entry()->ParseFromString(payload);
      break;
    case entry_kind::no_op:
      shown.set_kind("no_op");
      break;
    case entry_kind::configuration:
      shown.set_kind("configuration");
      unreadable = !shown.mutable_configuration()->ParseFromString(payload);
      break;
    default:
      shown.set_kind(std::to_string(kind));
      shown.set_problem("of a kind that this version does not know");
  }
  if (unreadable) {
    shown.clear_entry();
    shown.clear_configuration();
    shown.set_problem("its " + std::to_string(payload.size())
                      + " bytes cannot be read");
  }
  return shown;
}

std::string summary_of(const Message& entry) {
  std::string out;
  summarize(entry, summary_depth, out);
  return shortened(std::move(out), summary_columns);
}

} // namespace agora
