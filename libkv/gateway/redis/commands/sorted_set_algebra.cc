// The unions, intersections and differences of sorted sets. A plain set counts as a sorted set in
// which every score is 1.
#include <algorithm>
#include <cmath>

#include "libkv/base/limits.h"
#include "libkv/gateway/redis/commands/collection_commands.h"
#include "libkv/gateway/redis/commands/sorted_set_ranges.h"

namespace kv::redis {

namespace {

enum class Output : uint8_t { listed, stored, counted };

struct Operand {
  const KeyState* key = nullptr;
  double weight = 1;

  size_t size() const { return key->read<Set>().size() + key->read<SortedSet>().size(); }
  std::optional<double> score(const std::string& member) const {
    return key->read<Set>().contains(member) ? 1 : key->read<SortedSet>().score(member);
  }
  void for_each(const auto& visit) const {
    for (const std::string& member : key->read<Set>().members()) visit(member, 1.0);
    for (const auto* entry : key->read<SortedSet>().ranked()) visit(entry->first, entry->second);
  }
};

double zero_if_nan(double number) {
  return std::isnan(number) ? 0 : number;
}

class Combination {
 public:
  Combination(SetOperation operation, Output output) : operation_(operation), output_(output) {}

  Reply run(KeyStates keys, const Arguments& arguments) {
    const size_t destinations = output_ == Output::stored ? 1 : 0;
    const std::optional<int64_t> count = parse_integer(arguments[1 + destinations]);
    if (!count) return not_an_integer_error();
    if (*count < 1)
      return Reply::error("ERR at least 1 input key is needed for '" + lower_case(arguments[0]) +
                          "' command");
    if (keys.empty()) return syntax_error();
    for (const KeyState* key : keys.subspan(destinations)) {
      if (key->is_other_than<Set>() && key->is_other_than<SortedSet>()) return wrong_type_error();
      operands_.push_back({key});
    }
    if (is_too_much_work())
      return limit_error(Limit::transaction_bytes,
                         "the sets are too large together: name each key only once");
    for (Words options = Words(arguments).subspan(2 + keys.size()); !options.empty();)
      if (auto error = take_option(&options)) return *error;
    // Redis adds in this order, which decides how sums are rounded.
    if (operation_ != SetOperation::difference)
      std::ranges::stable_sort(operands_, {}, &Operand::size);
    SortedSet result(operation_ == SetOperation::set_union ? unite() : filter_first());
    if (output_ == Output::stored) return store_result(*keys[0], std::move(result));
    if (output_ == Output::counted) return Reply::count(std::min(result.size(), count_max_));
    return list_ranks(result, {0, result.size()}, {.with_scores = with_scores_});
  }

 private:
  using Words = std::span<const std::string>;

  /// Different keys cannot exceed this, but one that is named many times could stall the gateway.
  bool is_too_much_work() const {
    size_t bytes = 0;
    for (const auto& [key, weight] : operands_)
      bytes += std::max(key->read<Set>().stored_bytes(), key->read<SortedSet>().stored_bytes());
    const size_t value_bytes_max = operands_[0].key->stored_bytes_max;
    return bytes > limits::transaction_bytes_for(value_bytes_max) + value_bytes_max;
  }

  static const std::string& take_word(Words* words) {
    return std::exchange(*words, words->subspan(1)).front();
  }

  std::optional<Reply> take_option(Words* words) {
    const std::string name = lower_case(take_word(words));
    const bool has_weights = operation_ != SetOperation::difference && output_ != Output::counted;
    if (name == "weights" && has_weights && words->size() >= operands_.size())
      return take_weights(words);
    if (name == "aggregate" && has_weights && !words->empty()) {
      aggregate_ = lower_case(take_word(words));
      if (aggregate_ != "sum" && aggregate_ != "min" && aggregate_ != "max") return syntax_error();
    } else if (name == "withscores" && output_ == Output::listed) {
      with_scores_ = true;
    } else if (name == "limit" && output_ == Output::counted && !words->empty()) {
      const std::optional<size_t> limit = parse_count(take_word(words));
      if (!limit) return Reply::error("ERR LIMIT can't be negative");
      count_max_ = *limit == 0 ? SIZE_MAX : *limit;
    } else {
      return syntax_error();
    }
    return std::nullopt;
  }

  std::optional<Reply> take_weights(Words* words) {
    for (Operand& operand : operands_) {
      const std::optional<double> weight = parse_score(take_word(words));
      if (!weight) return Reply::error("ERR weight value is not a float");
      operand.weight = *weight;
    }
    return std::nullopt;
  }

  /// The result is never NaN, even if `next` is.
  double aggregate(double so_far, double next) const {
    if (aggregate_ == "sum") return zero_if_nan(so_far + next);
    return aggregate_ == "min" ? std::fmin(so_far, next) : std::fmax(so_far, next);
  }

  SortedSet::Scores unite() const {
    SortedSet::Scores scores;
    for (const Operand& operand : operands_)
      operand.for_each([&](const std::string& member, double score) {
        const double weighted = zero_if_nan(score * operand.weight);
        const auto [entry, is_new] = scores.try_emplace(member, weighted);
        if (!is_new) entry->second = aggregate(entry->second, weighted);
      });
    return scores;
  }

  /// Returns the members of the first operand that are in all of the others, or in none.
  SortedSet::Scores filter_first() const {
    SortedSet::Scores scores;
    operands_[0].for_each([&](const std::string& member, double score) {
      score = zero_if_nan(score * operands_[0].weight);
      for (const Operand& other : std::span(operands_).subspan(1)) {
        const std::optional<double> found = other.score(member);
        if (found.has_value() != (operation_ == SetOperation::intersection)) return;
        if (found) score = aggregate(score, *found * other.weight);
      }
      scores.emplace(member, score);
    });
    return scores;
  }

  const SetOperation operation_;
  const Output output_;
  std::vector<Operand> operands_;
  std::string aggregate_ = "sum";
  bool with_scores_ = false;
  size_t count_max_ = SIZE_MAX;
};

template <SetOperation kOperation, Output kOutput>
constexpr KeyCommand combining(std::string_view name) {
  constexpr bool kStores = kOutput == Output::stored;
  const auto run = [](KeyStates keys, const Arguments& arguments) {
    return Combination(kOperation, kOutput).run(keys, arguments);
  };
  return multi_key(name, kStores ? -4 : -3, {.last = kStores ? 1 : 0, .is_counted = true}, run,
                   kStores);
}

}  // namespace

std::span<const KeyCommand> sorted_set_algebra_commands() {
  using enum SetOperation;
  static constexpr KeyCommand kCommands[] = {
      combining<set_union, Output::listed>("zunion"),
      combining<intersection, Output::listed>("zinter"),
      combining<difference, Output::listed>("zdiff"),
      combining<intersection, Output::counted>("zintercard"),
      combining<set_union, Output::stored>("zunionstore"),
      combining<intersection, Output::stored>("zinterstore"),
      combining<difference, Output::stored>("zdiffstore"),
  };
  return kCommands;
}

}  // namespace kv::redis
