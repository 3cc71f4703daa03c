// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/quantities.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resource_operations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace agora {

namespace {

/// The reference: thousandths by the text of a part's name and tag.
using part_map = std::map<std::string, int64_t>;

part_map parts_of(const resources& what) {
  part_map parts;
  what.for_each_part([&](std::string_view name, const resource_value& value,
                         const resource_tag& tag) {
    parts[std::string{name} + to_string(tag)]
      = std::get<scalar_amount>(value).milli();
  });
  return parts;
}

template <class Operation>
part_map combined(part_map left, part_map right, Operation operation) {
  part_map keys = left;
  keys.insert(right.begin(), right.end());
  part_map made;
  for (const auto& entry : keys)
    if (auto amount = operation(left[entry.first], right[entry.first]);
        amount > 0)
      made[entry.first] = amount;
  return made;
}

class tagged_source {
public:
  explicit tagged_source(uint32_t seed) : rng_(seed) {
    // nop
  }

  int64_t below(int64_t limit) {
    return static_cast<int64_t>(rng_() % static_cast<uint64_t>(limit));
  }

  /// A reservation that may follow those of `tag`.
  reservation inner(const resource_tag& tag) {
    reservation made{tag.is_reserved() ? std::string{tag.role()}
                     : below(2) == 0   ? "a"
                                       : "b"};
    made.role += below(2) == 0 ? "/x" : "";
    if (below(3) == 0)
      made.labels = {{"key", below(2) == 0 ? std::optional<std::string>{"1"}
                                           : std::nullopt}};
    return made;
  }

  resources bundle() {
    resources made;
    for (auto count = below(8); count > 0; --count) {
      auto tag = below(4) == 0 ? resource_tag{{{"a", true}}} : resource_tag{};
      for (auto depth = below(3); depth > 0; --depth)
        tag = tag.refined(inner(tag));
      made += *resources::of(std::array{"cpus", "disk", "gpus"}.at(below(3)),
                             scalar_amount::of_milli(below(4) * 500), tag);
    }
    return made;
  }

  /// An operation on a part of `total`, which may be wrong.
  v1::Offer::Operation operation(const resources& total) {
    using wire = v1::Offer::Operation;
    auto parts = resources_to_wire(total);
    wire_resources one;
    auto& chosen = *one.Add() = parts[static_cast<int>(below(parts.size()))];
    if (chosen.has_scalar() && !chosen.has_disk())
      chosen.mutable_scalar()->set_value(static_cast<double>(1 + below(3)));
    auto part = *resources_from_wire(one);
    wire made;
    switch (below(6)) {
      case 0:
        return make_operation(wire::RESERVE,
                              *part.retagged([&](const resource_tag& tag) {
                                return tag.refined(inner(tag));
                              }));
      case 1:
        return make_operation(wire::UNRESERVE, part);
      case 2:
        return make_operation(wire::DESTROY, part);
      case 3:
        made.set_type(wire::CREATE);
        chosen.mutable_disk()->mutable_persistence()->set_id(
          "v" + std::to_string(below(5)));
        chosen.mutable_disk()->mutable_volume()->set_container_path("data");
        *made.mutable_create()->add_volumes() = chosen;
        return made;
      case 4:
        made.set_type(wire::GROW_VOLUME);
        *made.mutable_grow_volume()->mutable_volume() = chosen;
        chosen.clear_disk();
        *made.mutable_grow_volume()->mutable_addition() = chosen;
        return made;
      default:
        made.set_type(wire::SHRINK_VOLUME);
        *made.mutable_shrink_volume()->mutable_volume() = chosen;
        made.mutable_shrink_volume()->mutable_subtract()->set_value(
          static_cast<double>(below(3)));
        return made;
    }
  }

private:
  std::mt19937 rng_;
};

TEST(ReservationsProperty, ArithmeticIsThatOfAMapByNameAndTag) {
  for (uint32_t seed = 0; seed < 2000; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    tagged_source random{seed};
    auto a = random.bundle();
    auto b = random.bundle();
    auto sum = a;
    sum += b;
    ASSERT_EQ(parts_of(sum), combined(parts_of(a), parts_of(b), std::plus{}));
    ASSERT_EQ(parts_of(a.minus_saturated(b)),
              combined(parts_of(a), parts_of(b), std::minus{}));
    ASSERT_EQ(parts_of(a.intersected(b)),
              combined(parts_of(a), parts_of(b), [](auto left, auto right) {
                return std::min(left, right);
              }));
    ASSERT_EQ(a.contains(b), b.minus_saturated(a).empty());
    auto counted = quantities{a};
    counted += quantities{b};
    ASSERT_EQ(counted.to_resources(), sum.flattened());
    ASSERT_EQ(sum.cpus().milli(), counted.milli("cpus"));
    auto picked = pick_from(sum, b.flattened()).value_or(resources{});
    ASSERT_TRUE(sum.contains(picked) && picked.flattened() == b.flattened());
    sum -= b;
    ASSERT_EQ(sum, a);
    for (auto old_format : {false, true})
      ASSERT_EQ(
        *resources_from_wire(resources_to_wire(a, {"role", old_format})), a);
  }
}

TEST(ReservationsProperty, NoSequenceOfOperationsLeaksOrInventsResources) {
  const auto configured
    = *parse_resources("cpus:8;cpus(a):4;disk:20;disk(b):10;ports:[1-9]");
  std::map<int, int> applied;
  for (uint32_t seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    tagged_source random{seed};
    auto total = configured;
    for (int step = 0; step < 150; ++step) {
      auto operation = random.operation(total);
      auto change = conversion_of(operation);
      auto after = total;
      if (!change || after.subtract(change->consumed)
          || after.add(change->converted))
        continue;
      total = std::move(after);
      ++applied[operation.type()];
      ASSERT_EQ(unconverted(total), configured) << operation.DebugString();
      ASSERT_EQ(total_of(configured, *resources_from_wire(resources_to_wire(
                                       converted_part(total)))),
                total);
    }
  }
  EXPECT_EQ(applied.size(), 6U) << "an operation was never tried";
}

} // namespace

} // namespace agora
