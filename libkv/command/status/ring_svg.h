// The ring as a picture: a band for each slot of a partition, the first outermost, coloured by who
// owns it. Pure.
//
//   a slot that moves   the inner half has the colour of who is to own it
//   a member that is    its slots are pale, with a red edge
//   down
#pragma once

#include <string>

#include "libkv/model/report.h"

namespace kv {

/// `ring`: the answer to the verb `ring`. An SVG document with a ring for each placement.
std::string ring_svg(const Report& ring);

}  // namespace kv
