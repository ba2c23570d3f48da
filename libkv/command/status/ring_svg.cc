#include "libkv/command/status/ring_svg.h"

#include <cmath>
#include <cstdio>
#include <map>
#include <numbers>
#include <vector>

#include "libkv/command/report_path.h"

namespace kv {

namespace {

constexpr double kSize = 640, kOuter = 300, kBand = 44, kGap = 3, kLegend = 240, kLine = 20;

template <typename... Numbers>
std::string format(const char* text, Numbers... numbers) {
  char out[512];
  std::snprintf(out, sizeof(out), text, numbers...);
  return out;
}

std::string escaped(const std::string& text) {
  std::string out;
  for (const char c : text) {
    if (c == '<') {
      out += "&lt;";
    } else if (c == '&') {
      out += "&amp;";
    } else {
      out += c;
    }
  }
  return out;
}

/// Neighbours in number are far apart in hue.
std::string colour_of(uint64_t member) {
  return format("hsl(%d,62%%,55%%)", static_cast<int>(member * 137 % 360));
}

/// A stretch of a band has one owner and one successor: equal neighbours are drawn as one.
struct Look {
  uint64_t owner = 0, successor = 0;
  friend bool operator==(const Look&, const Look&) = default;
};

class Picture {
 public:
  explicit Picture(const Report& ring) : ring_(ring) {
    for (const Report& member : elements_at(ring, {"members"}))
      down_[number_at(member, {"member"})] = text_at(member, {"liveness"}) == "down";
  }

  std::string draw() {
    double top = 0;
    for (const Report& placement : elements_at(ring_, {"placements"})) {
      draw_ring(placement, top);
      top += kSize + kLine;
    }
    return format(
               "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%.0f\" height=\"%.0f\" "
               "font-family=\"sans-serif\" font-size=\"14\">\n",
               kSize + kLegend, top) +
           "<rect width=\"100%\" height=\"100%\" fill=\"white\"/>\n" + out_ + "</svg>\n";
  }

 private:
  void draw_ring(const Report& placement, double top) {
    const std::vector<Report>& rows = elements_at(placement, {"rows"});
    const uint64_t n = number_at(placement, {"n"});
    out_ += format("<g transform=\"translate(%.0f,%.0f)\">\n", kSize / 2, top + kSize / 2);
    std::map<uint64_t, uint64_t> slots, later;
    for (uint64_t slot = 0; slot < n; ++slot) {
      size_t from = 0;
      for (size_t p = 0; p < rows.size(); ++p) {
        const Look look = look_of(rows[p], slot);
        ++slots[look.owner];
        ++later[look.successor != 0 ? look.successor : look.owner];
        const bool ends = p + 1 == rows.size() || !(look_of(rows[p + 1], slot) == look);
        if (!ends) continue;
        draw_stretch(look, slot, from, p + 1, rows.size());
        from = p + 1;
      }
    }
    out_ += format("<text text-anchor=\"middle\">N=%d, %d partitions</text>\n</g>\n",
                   static_cast<int>(n), static_cast<int>(rows.size()));
    draw_legend(slots, later, n * rows.size(), top);
  }

  static Look look_of(const Report& row, uint64_t slot) {
    const std::vector<Report>& slots = elements_at(row, {"slots"});
    if (slot >= slots.size()) return {};
    return {number_at(slots[slot], {"owner"}), number_at(slots[slot], {"successor"})};
  }

  void draw_stretch(const Look& look, uint64_t slot, size_t from, size_t to, size_t partitions) {
    const double outer = kOuter - static_cast<double>(slot) * (kBand + kGap);
    const double middle = look.successor == 0 ? outer - kBand : outer - kBand / 2;
    draw_arc(look.owner, outer, middle, from, to, partitions);
    if (look.successor != 0) draw_arc(look.successor, middle, outer - kBand, from, to, partitions);
  }

  void draw_arc(uint64_t member, double outer, double inner, size_t from, size_t to,
                size_t partitions) {
    const auto angle = [partitions](size_t at) {
      return 2 * std::numbers::pi * static_cast<double>(at) / static_cast<double>(partitions);
    };
    // A full circle has no two ends: it is a hair short.
    const double begin = angle(from), end = angle(to) - (to - from == partitions ? 1e-4 : 0);
    const int is_large = end - begin > std::numbers::pi ? 1 : 0;
    const auto x = [](double radius, double a) { return radius * std::sin(a); };
    const auto y = [](double radius, double a) { return -radius * std::cos(a); };
    out_ += format(
        "<path d=\"M%.2f %.2fA%.1f %.1f 0 %d 1 %.2f %.2fL%.2f %.2fA%.1f %.1f 0 %d 0 "
        "%.2f %.2fZ\" fill=\"",
        x(outer, begin), y(outer, begin), outer, outer, is_large, x(outer, end), y(outer, end),
        x(inner, end), y(inner, end), inner, inner, is_large, x(inner, begin), y(inner, begin));
    out_ += colour_of(member) + "\"" + style_of(member) + "/>\n";
  }

  std::string style_of(uint64_t member) const {
    const auto down = down_.find(member);
    return down != down_.end() && down->second
               ? " fill-opacity=\"0.25\" stroke=\"red\" stroke-width=\"1\""
               : " stroke=\"white\" stroke-width=\"0.5\"";
  }

  /// `slots`, `later`: of each member now, and once everything has moved.
  void draw_legend(std::map<uint64_t, uint64_t>& slots, std::map<uint64_t, uint64_t>& later,
                   uint64_t all, double top) {
    const auto share = [all](uint64_t of) {
      return format("%.1f%%",
                    all == 0 ? 0 : 100.0 * static_cast<double>(of) / static_cast<double>(all));
    };
    double y = top + 2 * kLine;
    for (const Report& member : elements_at(ring_, {"members"})) {
      const uint64_t number = number_at(member, {"member"});
      const std::string liveness = text_at(member, {"liveness"});
      out_ +=
          format("<rect x=\"%.0f\" y=\"%.0f\" width=\"14\" height=\"14\" fill=\"", kSize, y - 12) +
          colour_of(number) + "\"" + style_of(number) + "/>";
      out_ += format("<text x=\"%.0f\" y=\"%.0f\">member %d ", kSize + 22, y,
                     static_cast<int>(number)) +
              escaped(text_at(member, {"dc"})) + " " + share(slots[number]) +
              (later[number] == slots[number] ? "" : " → " + share(later[number])) +
              (liveness == "alive" ? "" : " " + liveness) + "</text>\n";
      y += kLine;
    }
  }

  const Report& ring_;
  std::map<uint64_t, bool> down_;
  std::string out_;
};

}  // namespace

std::string ring_svg(const Report& ring) {
  return Picture(ring).draw();
}

}  // namespace kv
