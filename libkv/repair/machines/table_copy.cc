#include "libkv/repair/machines/table_copy.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/repair/machines/page_size.h"

namespace kv {

namespace {

/// A small page delays clients less, and its frame is compressed between hosts.
constexpr uint32_t kLargePageBytes = 1U << 20, kSmallPageBytes = 256U << 10;
/// The target is busy while it removes an earlier replica of the partition, for example.
constexpr Duration kBusyPause = 50ms;
constexpr size_t kBusyRetriesMax = 60;

bool comes_after(const msg::KeyName& a, const msg::KeyName& b) {
  return std::pair(a.keyspace, a.key.view()) > std::pair(b.keyspace, b.key.view());
}

struct TableCopy {
  Calls& calls;
  ExchangePace& pace;
  const TableCopyPlan& plan;
  std::optional<Task<msg::CopyWritten>> writing = {};

  template <typename Request>
  Task<typename Request::Told> ask(MemberNumber to, Request request) {
    request.epoch = plan.epoch;
    request.partition = plan.partition;
    for (size_t retries = 0;; ++retries) {
      auto told = co_await calls.ask(to, request);
      if (told.answer != Answer::busy || retries == kBusyRetriesMax) {
        pace.copies.on_slowdown(told.slowdown, calls.now());
        co_return told;
      }
      co_await calls.sleep(kBusyPause);
    }
  }

  /// Waits for the write that is under way, if any.
  Task<Answer> end_write() {
    std::optional<Task<msg::CopyWritten>> write = std::exchange(writing, std::nullopt);
    if (!write) co_return Answer::ok;
    co_return (co_await *write).answer;
  }

  /// Lets more copies run at once, unless this one is held back by clients or by a slow link.
  void set_windows() {
    if (calls.link(plan.source).bytes_per_second != 0) return;
    for (const MemberNumber member : {plan.target, plan.source})
      pace.copies.rests() ? pace.of(member).on_answer_beside_clients()
                          : pace.of(member).on_copy_at_full_speed();
  }

  struct Votes {
    std::vector<uint64_t> unagreed;  ///< The hashes of the cp records that lack a majority.
    size_t slots = 0;                ///< Those that have voted.
  };

  /// Asks one other owner after the other for the hashes in the page's range, until most are
  /// agreed. Writes in flight make a few records differ, and the exchange copies those.
  Task<Votes> count_votes(const msg::CopyPage& page, msg::KeyName after) {
    Votes votes;
    std::vector<size_t> counts(page.hashes.size());
    const auto count = [&](MemberNumber member, const msg::CopyPage& told) {
      const bool has_vote =
          told.answer == Answer::ok && (!told.silent || KV_PLANTED(copy_on_silent_votes));
      const auto slots =
          static_cast<size_t>(has_vote ? std::ranges::count(plan.owners, member) : 0);
      votes.slots += slots;
      votes.unagreed.clear();
      for (size_t i = 0; i < counts.size(); ++i) {
        if (std::ranges::binary_search(told.hashes, page.hashes[i])) counts[i] += slots;
        if (counts[i] < plan.majority) votes.unagreed.push_back(page.hashes[i]);
      }
    };
    count(plan.source, page);
    // The witness may have more records at the end of the previous keyspace.
    if (after.keyspace != page.end.keyspace) after = {page.end.keyspace, {}};
    msg::CopyRead read;
    read.after = after;
    read.last = page.end;
    read.records_max = UINT32_MAX;
    read.bytes_max = 4 * kLargePageBytes;
    read.hashes_only = true;
    std::vector<MemberNumber> asked{plan.source, plan.target};
    for (const MemberNumber witness : plan.owners) {
      if (votes.unagreed.size() * 16 <= counts.size()) break;
      if (std::ranges::contains(asked, witness)) continue;
      asked.push_back(witness);
      msg::CopyPage told = co_await ask(witness, read);
      std::ranges::sort(told.hashes);
      count(witness, told);
    }
    if (KV_PLANTED(copy_unagreed_tables)) votes.unagreed.clear();
    co_return votes;
  }
};

}  // namespace

Task<Answer> copy_tables(Calls& calls, ExchangePace& pace, TableCopyPlan plan, Moved* moved) {
  TableCopy copy{calls, pace, plan};
  msg::CopyWrite first;
  first.round = ~Round{0};
  first.begins = true;
  const msg::CopyWritten begun = co_await copy.ask(plan.target, first);
  msg::KeyName after = KV_PLANTED(copy_from_the_start) ? msg::KeyName() : begun.resumes_after;
  if (begun.answer != Answer::ok || (plan.only_resumes && after.key.empty()))
    co_return begun.answer;

  PageSize size;
  for (bool has_more = true; has_more;) {
    const Instant began = calls.now();
    size.set_link(calls.slower_link(plan.target, plan.source));
    msg::CopyRead read;
    read.after = after;
    read.records_max = size.records(plan.records_per_page);
    read.bytes_max = pace.copies.rests() || size.is_link_slow() ? kSmallPageBytes : kLargePageBytes;
    msg::CopyPage page = co_await copy.ask(plan.source, read);
    if (page.answer != Answer::ok) co_return page.answer;
    if (page.more && !comes_after(page.end, after)) co_return Answer::invalid;
    copy.set_windows();
    size.on_page(page.count, page.records.size());
    std::ranges::sort(page.hashes);
    TableCopy::Votes votes = co_await copy.count_votes(page, after);
    // Without a majority of intact replicas, the rest of this keyspace is left to the exchange.
    const bool skips_keyspace = !page.hashes.empty() && votes.slots < plan.majority;
    after = skips_keyspace ? msg::KeyName{page.end.keyspace + 1, {}} : page.end;
    has_more = page.more;

    if (const Answer written = co_await copy.end_write(); written != Answer::ok) co_return written;
    moved->records += page.count - votes.unagreed.size();
    moved->bytes += page.records.size();
    msg::CopyWrite write;
    write.round = page.round;
    write.ends = !has_more;
    write.keyspace = page.end.keyspace;
    write.records = std::move(page.records);
    write.checksum = page.checksum;
    write.unagreed = std::move(votes.unagreed);
    copy.writing = copy.ask(plan.target, std::move(write));
    // Beside clients, reads and writes do not overlap.
    if (has_more && !pace.copies.rests()) continue;
    if (const Answer written = co_await copy.end_write(); written != Answer::ok) co_return written;
    if (has_more) co_await calls.sleep(pace.copies.rest_after(calls.now() - began));
  }
  co_return Answer::ok;
}

}  // namespace kv
