#include "tests/sim/centre_checker.h"

#include <algorithm>
#include <charconv>

#include "libkv/base/contains.h"
#include "libkv/wire/frame_codec.h"

namespace kv {

namespace {

/// A client may take a coordinator for unreachable for so long after it was.
constexpr Duration kFailureMemory = 1s;
/// kv-network(7): a request tries "up to three coordinators" of its data centre.
constexpr size_t kHomeTriesMax = 3;

uint64_t highest_value_of(const Record& visible) {
  uint64_t highest = 0;
  for (const Sibling& sibling : visible.siblings) {
    uint64_t value = 0;
    const BytesView text = sibling.value.view();
    std::from_chars(text.data(), text.data() + text.size(), value);
    highest = std::max(highest, value);
  }
  return highest;
}

bool has_strict_majorities(const Keyspace& keyspace) {
  return !keyspace.r_quorum && (keyspace.strict || keyspace.kind == KeyspaceKind::cp);
}

bool quorums_meet(const CentreChecker::Served& put, const CentreChecker::Served& get) {
  if (!put.keyspace->r_quorum) return has_strict_majorities(*put.keyspace);
  return put.centre == get.centre || put.quorum == Quorum::each || get.quorum == Quorum::each;
}

}  // namespace

// --- CentreChecker ------------------------------------------------------------------------------

void CentreChecker::saw_acknowledged(const Served& put, uint64_t value, unsigned slots) {
  const unsigned n = cluster_.map().placement(put.keyspace->placement)->n;
  puts_[put.key].push_back({put, value, cluster_.scheduler().now(), slots == n});
}

void CentreChecker::saw_get(const Served& get, Instant begun, const Record& visible) {
  const uint64_t value = highest_value_of(visible);
  for (const Put& put : puts_[get.key]) {
    if (put.value <= value || put.acknowledged > begun || !quorums_meet(put.served, get)) continue;
    return cluster_.history().violation(
        get.key + ": stale: a get in dc" + std::to_string(get.centre) + " shows " +
        std::to_string(value) + " after dc" + std::to_string(put.served.centre) +
        " has acknowledged " + std::to_string(put.value));
  }
}

void CentreChecker::saw_backup(const Keyspace& keyspace, Instant begun,
                               const std::map<std::string, Record>& rows) {
  for (const auto& [key, puts] : puts_) {
    const uint64_t value = rows.contains(key) ? highest_value_of(rows.at(key)) : 0;
    const auto is_missing = [&](const Put& put) {
      return put.served.keyspace->name == keyspace.name && put.value > value &&
             put.acknowledged <= begun;
    };
    if (const auto missing = std::ranges::find_if(puts, is_missing); missing != puts.end())
      cluster_.history().violation(key + ": unsaved: a backup has " + std::to_string(value) +
                                   " after " + std::to_string(missing->value) +
                                   " was acknowledged");
  }
}

// --- PlaceChecker -------------------------------------------------------------------------------

struct PlaceChecker::FrameWitness {
  PlaceChecker& checker;
  MemberNumber member;

  void on(msg::ClientPut&& put) const {
    if (put.in_doubt && checker.tries_.empty())
      checker.violation("unsent: the first try that is written says that another may be stored");
    on_try(put.id);
  }
  void on(msg::ClientGet&& get) const { on_try(get.id); }
  void on(msg::ClientScan&& scan) const { on_try(scan.id); }
  void on(msg::ScanDone&& done) const { on_reply(done.id, done.answer); }
  void on(msg::PutDone&& done) const { on_reply(done.id, done.answer); }
  void on(msg::GetDone&& done) const { on_reply(done.id, done.answer); }
  void on(msg::Routes&& routes) const {
    if (routes.answer != Answer::ok)
      checker.failed_at_[member] = checker.cluster_.scheduler().now();
  }

  void on_try(msg::RequestId id) const {
    checker.tries_[id] = member;
    checker.has_used_ring_ = checker.has_used_ring_ || !contains(checker.listed_, member);
    checker.cluster_.trace().info("application_try", {{"host", checker.host_}, {"to", member}});
  }
  void on_reply(msg::RequestId id, Answer answer) const {
    if (checker.tries_.contains(id) && (answer == Answer::ok || answer == Answer::not_found))
      checker.answered_by_ = member;
  }
};

void PlaceChecker::saw_written(MemberNumber to, const Frame& frame) {
  static_cast<void>(FrameParser(frame).for_each(FrameWitness{*this, to}));
}

void PlaceChecker::saw_read(MemberNumber from, const Frame& frame) {
  static_cast<void>(FrameParser(frame).for_each(FrameWitness{*this, from}));
}

void PlaceChecker::violation(const std::string& what) {
  cluster_.trace().warning("violation", {{"host", host_}});
  cluster_.history().violation("application " + std::to_string(host_) + ", keyspace " +
                               keyspace_->name + ": " + what);
}

void PlaceChecker::begin(const Keyspace& keyspace, Quorum quorum) {
  keyspace_ = &keyspace;
  is_local_ = keyspace.r_quorum && quorum == Quorum::keyspace;
  tries_.clear();
  answered_by_ = 0;
  cluster_.trace().info("application_request",
                        {{"host", host_}, {"keyspace", keyspace.name}, {"local", is_local_}});
}

/// A client that has no ring of the data centre depends on the coordinator that it lists there.
bool PlaceChecker::is_unanswering(unsigned centre) const {
  const Instant since = cluster_.scheduler().now() - kFailureMemory;
  const bool has_ring = has_used_ring_ && serving_centres_ == std::set{centre};
  size_t members = 0, failed = 0;
  for (const MemberInfo& member : cluster_.map().members) {
    if (cluster_.centre_of(member.number) != centre) continue;
    ++members;
    const auto last = failed_at_.find(member.number);
    if (last == failed_at_.end() || last->second < since) continue;
    if (!has_ring && contains(listed_, member.number)) return true;
    ++failed;
  }
  return failed >= std::min(members, kHomeTriesMax);
}

void PlaceChecker::sample() {
  const Instant now = cluster_.scheduler().now();
  const SimNetwork& network = cluster_.network();
  for (const auto& member : cluster_.members()) {
    SimDaemon* coordinator = member->daemon(DaemonKind::coordinator);
    if (coordinator == nullptr || coordinator->process().is_stalled(now) ||
        network.is_cut(host_, member->number()))
      failed_at_[member->number()] = now;
  }
  for (auto& [keyspace, place] : places_)
    place.may_leave = place.may_leave || is_unanswering(place.centre);
}

std::optional<unsigned> PlaceChecker::end(Answer answer) {
  cluster_.trace().info("application_reply",
                        {{"host", host_}, {"answer", to_string(answer)}, {"by", answered_by_}});
  if (answer == Answer::unknown && tries_.empty()) violation("unsent: a put has ended as unknown");
  std::optional<unsigned> centre;
  if (answer == Answer::ok || answer == Answer::not_found) {
    centre = cluster_.centre_of(answered_by_);
    serving_centres_.insert(*centre);
  }
  if (const auto found = places_.find(keyspace_->name); found != places_.end()) {
    Place& place = found->second;
    for (const auto& [id, member] : tries_)
      if (cluster_.centre_of(member) == place.centre && centre != place.centre)
        place.may_leave = true;
    if (is_local_ && centre && centre != place.centre && !place.may_leave)
      violation("left: dc" + std::to_string(*centre) + " has served a request, but dc" +
                std::to_string(place.centre) + " has not failed");
  }
  if (is_local_ && centre) places_[keyspace_->name] = {*centre, false};
  return centre;
}

// --- WatchChecker -------------------------------------------------------------------------------

void WatchChecker::saw(const WatcherActions& actions) {
  for (const WatchEvent& event : actions.events) {
    if (event.kind == WatchEvent::Kind::reset) shown_.clear();
    if (event.key.empty()) continue;
    shown_[event.key] = highest_value_of(event.record);
    highest_[event.key] = std::max(highest_[event.key], shown_[event.key]);
  }
  if (actions.trouble) {
    is_warning_ = !actions.trouble->empty();
    cluster_.trace().info("watch_warning", {{"host", host_}, {"text", *actions.trouble}});
  }
  if (actions.trouble || actions.failure) warned_until_ = cluster_.scheduler().now();
  if (actions.failure && actions.failure->first != Answer::unavailable)
    cluster_.history().violation("a watch has ended: " + actions.failure->second);
}

std::vector<const CentreChecker::Put*> WatchChecker::unshown() const {
  std::vector<const CentreChecker::Put*> found;
  for (const auto& [key, puts] : checker_.puts()) {
    if (!target_.keys.empty() && !contains(target_.keys, key)) continue;
    const auto shown = shown_.find(key);
    for (const CentreChecker::Put& put : puts)
      if (put.served.keyspace->name == target_.keyspace &&
          (shown == shown_.end() || shown->second < put.value))
        found.push_back(&put);
  }
  return found;
}

/// A watch need not show a put that a get of its own may miss.
void WatchChecker::check() {
  const Instant due = cluster_.scheduler().now() - kDelayMax;
  if (is_warning_ || warned_until_ > due || has_reported_) return;
  for (const CentreChecker::Put* put : unshown()) {
    const CentreChecker::Served& served = put->served;
    const bool is_binding = put->is_at_all_replicas || served.quorum == Quorum::each ||
                            has_strict_majorities(*served.keyspace);
    if (!is_binding || put->acknowledged > due || highest_[served.key] >= put->value) continue;
    has_reported_ = true;
    cluster_.trace().warning("violation", {{"host", host_}});
    return cluster_.history().violation(served.key + ": silent: watch " + std::to_string(host_) +
                                        " has neither shown " + std::to_string(put->value) +
                                        " nor warned");
  }
}

bool WatchChecker::is_in_sync() const {
  return !is_warning_ && unshown().empty();
}

void WatchChecker::check_at_rest() {
  const std::string name = "watch " + std::to_string(host_);
  if (is_warning_) cluster_.history().violation(name + " warns in a healthy cluster");
  if (const auto missing = unshown(); !missing.empty())
    cluster_.history().violation(missing.back()->served.key + ": " + name + " does not end with " +
                                 std::to_string(missing.back()->value));
}

}  // namespace kv
