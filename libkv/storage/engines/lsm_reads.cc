// The LSM engine's part of reads by key. What memory holds is answered at once. Else the look-up
// stops at the block or the section it needs, and goes on when that has come:
//
//   look_up ─▶ stops ─▶ block_reads_ ─▶ look_up goes on ─▶ … ─▶ done
//                └─ no such way, or a table is to be opened ─▶ Lane::read, all of it ─▶ done
#include "libkv/base/planted.h"
#include "libkv/storage/engines/lsm_engine.h"
#include "libkv/storage/engines/point_lookup.h"

namespace kv {

/// A key that waits for a block or a section.
struct LsmEngine::PendingGet {
  std::string key;
  std::shared_ptr<const ReadView> view;
  Sequence at = 0;
  std::function<void(Result<Lookup>)> done;
  LookupStop stop{};
  CompactionPace::Wait wait{};  // For the disk.

  /// What memory can answer; else `stop` says what is missing.
  std::optional<Result<Lookup>> look_up(TableCache& cache) {
    return kv::look_up(*view, cache, key, at, ReadMode::cached_only, &stop);
  }
};

std::optional<Result<Lookup>> LsmEngine::get_if_cached(BytesView key) {
  if (closed_) return Result<Lookup>(fail(closed_error()));
  auto answer = look_up(*view_, *cache_, key, log_.last_sequence(), ReadMode::cached_only);
  if (answer) cache_->counters().gets.fetch_add(1, std::memory_order_relaxed);
  return answer;
}

void LsmEngine::get(BytesView key, std::function<void(Result<Lookup>)> done) {
  cache_->counters().gets.fetch_add(1, std::memory_order_relaxed);
  if (closed_) return tell_later(std::move(done), fail(closed_error()));
  const auto pending = std::make_shared<PendingGet>(
      PendingGet{std::string(key), view_, log_.last_sequence(), std::move(done)});
  if (auto answer = pending->look_up(*cache_)) {
    tell_later(std::move(pending->done), std::move(*answer));
  } else if (!await_piece(pending)) {
    get_on_lane(pending);
  }
}

/// In a later turn, as what a thread finds out.
void LsmEngine::tell_later(std::function<void(Result<Lookup>)> done, Result<Lookup> answer) {
  tasks_.later(Lane::read, [done = std::move(done), answer = std::move(answer)]() mutable {
    done(std::move(answer));
  });
}

/// False: what it stopped at cannot be read beside the loop.
bool LsmEngine::await_piece(const std::shared_ptr<PendingGet>& pending) {
  const LookupStop& stop = pending->stop;
  BlockReads::Then then = [this, pending](const BlockReads::Outcome& read) {
    end_wait(pending->wait, environment_.clock.now());
    go_on(pending, read);
  };
  const bool begun =
      stop.section != nullptr
          ? block_reads_.begin(stop.section, stop.block_number, std::move(then))
          : block_reads_.begin(*cache_, *stop.file, pending->key, pending->at, std::move(then));
  if (begun) pending->wait = compactor_.pace().begin_wait(environment_.clock.now());
  return begun;
}

void LsmEngine::go_on(const std::shared_ptr<PendingGet>& pending, const BlockReads::Outcome& read) {
  if (!read) return pending->done(fail(read.error()));
  // What it waits for counts: a hostile table may have a section and a block at one place.
  LookupStop& stop = pending->stop;
  const bool awaits_section = stop.section == nullptr;
  if (awaits_section ? read->section == nullptr : read->block == nullptr)
    return get_on_lane(pending);
  if (awaits_section) {
    stop.section = read->section;
  } else {
    stop.block = read->block;
  }
  if (auto answer = pending->look_up(*cache_)) return pending->done(std::move(*answer));
  if (!await_piece(pending)) get_on_lane(pending);
}

/// It may have waited for the lane until the engine closes, which waits for all that do.
Result<Lookup> LsmEngine::look_up_on_lane(const ReadView& view, TableCache& cache, BytesView key,
                                          Sequence at) {
  if (cache.gets_are_given_up()) return fail(closed_error());
  return *look_up(view, cache, key, at, ReadMode::fill_cache);
}

/// It begins anew there, and holds nothing until then.
void LsmEngine::get_on_lane(const std::shared_ptr<PendingGet>& pending) {
  pending->stop = {};
  const auto answer = std::make_shared<Result<Lookup>>();
  tasks_.run(
      Lane::read,
      [answer, pending, cache = cache_] {
        *answer = look_up_on_lane(*pending->view, *cache, pending->key, pending->at);
      },
      [answer, pending] { pending->done(std::move(*answer)); });
}

}  // namespace kv
