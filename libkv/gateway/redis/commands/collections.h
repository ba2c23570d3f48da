// The Redis types that have elements. Each keeps count of the bytes that it would take as a stored
// value (stored_value.h), so that a command can check the limit before it changes anything. Pure.
#pragma once

#include <deque>
#include <list>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "libkv/base/bytes.h"

namespace kv::redis {

/// No UTF-8 text begins with the byte 0xff.
inline constexpr BytesView kReservedPrefix = "\xffkv-redis";
/// The prefix, and the letter that names a type.
inline constexpr size_t kTagBytes = kReservedPrefix.size() + 1;
/// A set, sorted set or list has two tags and two lengths before its elements. This counts four
/// bytes for the second length, which is enough for the largest value.
inline constexpr size_t kHeaderBytesMax = 2 * kTagBytes + 1 + 4;

/// Returns the stored size of a string with its length.
size_t sized_bytes(BytesView bytes);

/// True if the field of a hash could be taken for the tag of another type, and must be escaped.
inline bool is_reserved_field(BytesView field) {
  return field.size() == kTagBytes && field.starts_with(kReservedPrefix);
}

/// The positions from `begin` up to, but not including, `end`. REQUIRES: begin <= end.
struct Positions {
  size_t begin = 0, end = 0;

  size_t size() const { return end - begin; }
};

/// Its fields keep the order in which they were added.
class Hash {
 public:
  using Fields = std::list<std::pair<std::string, std::string>>;

  Hash() = default;
  Hash(const Hash& other) {
    for (const auto& [field, value] : other.fields_) set(field, value);
  }
  Hash& operator=(const Hash&) = delete;
  Hash(Hash&&) = default;
  Hash& operator=(Hash&&) = default;
  ~Hash() = default;

  const Fields& fields() const { return fields_; }
  size_t size() const { return fields_.size(); }
  const std::string* find(BytesView field) const;
  /// Returns true if the field is new.
  bool set(BytesView field, BytesView value);
  /// Returns true if the field was there.
  bool erase(BytesView field);

  size_t stored_bytes() const;
  /// Returns the bytes that one field adds to stored_bytes().
  static size_t stored_bytes_of(BytesView field, BytesView value);

 private:
  Fields fields_;
  std::unordered_map<BytesView, Fields::iterator> index_;  // Its keys point into fields_.
  size_t field_bytes_ = 0;
};

/// Its members are in the order of their bytes.
class Set {
 public:
  const std::set<std::string, std::less<>>& members() const { return members_; }
  size_t size() const { return members_.size(); }
  bool contains(BytesView member) const { return members_.contains(member); }
  void insert(BytesView member);
  void erase(BytesView member);

  size_t stored_bytes() const { return stored_bytes_; }

 private:
  std::set<std::string, std::less<>> members_;
  size_t stored_bytes_ = kHeaderBytesMax;
};

/// Its members are ranked by their scores, and those with equal scores by their bytes.
class SortedSet {
 public:
  /// No score may be NaN.
  using Scores = std::unordered_map<std::string, double>;
  using Entry = Scores::value_type;

  SortedSet() = default;
  explicit SortedSet(Scores scores);
  SortedSet(const SortedSet& other);
  SortedSet& operator=(const SortedSet&) = delete;
  SortedSet(SortedSet&&) = default;
  SortedSet& operator=(SortedSet&&) = default;
  ~SortedSet() = default;

  const std::vector<const Entry*>& ranked() const { return ranked_; }
  size_t size() const { return ranked_.size(); }
  std::optional<double> score(const std::string& member) const;
  std::optional<size_t> rank(const std::string& member) const;
  /// Adds the members that are new, and moves the others.
  void set(const Scores& scores);
  /// Returns false, and changes nothing, unless the member is new and ranks after all others.
  bool append(BytesView member, double score);
  void erase(Positions ranks);

  size_t stored_bytes() const { return stored_bytes_; }
  static size_t stored_bytes_of(BytesView member) { return sizeof(double) + sized_bytes(member); }

 private:
  Scores scores_;
  std::vector<const Entry*> ranked_;  // They point into scores_.
  size_t stored_bytes_ = kHeaderBytesMax;
};

class List {
 public:
  List() = default;
  List(const List&) = default;
  List& operator=(const List&) = delete;
  /// A deque's move may allocate, which would keep every Value from moving without exceptions.
  List(List&&) noexcept = default;
  List& operator=(List&&) noexcept = default;
  ~List() = default;

  const std::deque<std::string>& elements() const { return elements_; }
  size_t size() const { return elements_.size(); }
  /// REQUIRES: position <= size().
  void insert(size_t position, BytesView element);
  void erase(Positions positions);

  size_t stored_bytes() const { return stored_bytes_; }

 private:
  std::deque<std::string> elements_;
  size_t stored_bytes_ = kHeaderBytesMax;
};

}  // namespace kv::redis
