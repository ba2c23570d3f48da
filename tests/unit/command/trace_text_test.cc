#include "libkv/command/trace_text.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

TEST(TraceText, ALineForAllAndOneForEachStep) {
  RequestTrace trace{.key = "k", .coordinator = "ipc:///c", .took = 254us, .told = {}};
  trace.told.took = 171us;
  trace.told.steps = {{2, "read", 41us, 163us, Answer::ok},
                      {1, "read a digest", 42us, 90us, Answer::refilling},
                      {3, "merge", 45us, {}, Answer::ok}};
  EXPECT_EQ(
      trace_text(trace),
      "trace of k: 254 us, of which 171 us at ipc:///c\n"
      "trace of k: member 2: read, from 41 us to 163 us\n"
      "trace of k: member 1: read a digest, from 42 us to 90 us: it lost data and is fetching "
      "it, or awaits the voters' verdict on its start\n"
      "trace of k: member 3: merge, from 45 us, no answer yet\n");
}

}  // namespace
}  // namespace kv
