#include "libkv/command/status/ring_svg.h"

#include <gtest/gtest.h>

#include "tests/unit/command/status/survey_sample.h"

namespace kv {
namespace {

size_t count_of(const std::string& text, const std::string& part) {
  size_t count = 0;
  for (size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

TEST(RingSvg, HasAStretchForEachOwnerAndALineForEachMember) {
  const std::string svg = ring_svg(sample_ring());
  EXPECT_EQ(svg.rfind("<svg ", 0), 0u);
  EXPECT_EQ(svg.substr(svg.size() - 7), "</svg>\n");
  // Both partitions have the same owners, so each slot is one stretch.
  EXPECT_EQ(count_of(svg, "<path "), 3u);
  EXPECT_NE(svg.find("member 2 dc1 33.3%"), std::string::npos) << svg;
}

TEST(RingSvg, ASlotThatMovesShowsBoth) {
  Report ring = sample_ring();
  Report rows = Report::array();
  Report slots = Report::array();
  slots.append(Report::object().set("owner", 1).set("successor", 3));
  rows.append(Report::object().set("partition", 0).set("slots", std::move(slots)));
  ring.set("placements",
           Report::array().append(
               Report::object().set("placement", 1).set("n", 1).set("rows", std::move(rows))));
  EXPECT_EQ(count_of(ring_svg(ring), "<path "), 2u);
}

TEST(RingSvg, WhatPeopleHaveNamedIsNoMarkup) {
  Report ring = sample_ring();
  Report members = Report::array();
  for (Report row : ring.find("members")->elements()) members.append(row.set("dc", "<a&b>"));
  ring.set("members", std::move(members));
  EXPECT_EQ(ring_svg(ring).find("<a&b"), std::string::npos);
}

}  // namespace
}  // namespace kv
