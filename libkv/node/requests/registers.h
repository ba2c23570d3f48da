// A kv-node's part in rounds for linearizable keys (coordinator/cp/register_machine.h): it
// promises, accepts and tells.
//
//   prepare b   refused if a higher ballot was promised; else all below b are refused from now on
//   accept b    the same, and the record is written
//   answer      once the record is synced: nothing is shown that a crash could take back
//
// A copy that has lost something takes part in no round until it is filled, and then its row has
// changed once more: by then nobody counts on what it had promised. Lives on the loop's thread.
#pragma once

#include <deque>
#include <map>
#include <memory>

#include "libkv/model/register_ancestry.h"
#include "libkv/node/core/replica_core.h"
#include "libkv/node/requests/waiting_requests.h"

namespace kv {

class Registers {
 public:
  explicit Registers(ReplicaCore& core) : core_(core), waiting_(core.settings.waiting_bytes_max) {}

  void on(Asker asker, const msg::RegisterStep& request, Instant deadline);
  /// Continues the steps whose askers have read their earlier answers.
  void go_on();
  bool awaits_asker() const { return !awaiting_asker_.empty(); }

 private:
  /// Most steps run at once, and use the request in its frame. One that waits needs keep().
  struct Asked {
    Asker asker;
    const msg::RegisterStep* request = nullptr;
    Instant deadline;
    PartitionKey partition;
    std::string engine_key;
    std::shared_ptr<const msg::RegisterStep> kept = nullptr;
  };
  using AskedPointer = std::shared_ptr<const Asked>;

  AskedPointer keep(const Asked& asked) const;
  Answer admit(const msg::RegisterStep& request, Instant deadline, PartitionKey* partition) const;
  uint64_t time_of(const PartitionKey& partition, const msg::RegisterStep& request) const;
  void refuse(Asker asker, const PartitionKey& partition, const msg::RegisterStep& request,
              Answer why);
  void refuse(const Asked& asked, Answer why) {
    refuse(asked.asker, asked.partition, *asked.request, why);
  }
  void take_turn(const AskedPointer& asked);
  void wait(const AskedPointer& asked);
  void run(const Asked& asked, const Result<Lookup>& found);
  void await_asker(const Asked& asked);
  bool claim_space(const Asked& asked, const Record& held);
  void accept(const Asked& asked, const StoredRecord& held, size_t held_bytes);
  void tell(const Asked& asked, Record record, uint64_t time);

  ReplicaCore& core_;
  std::map<uint64_t, std::deque<AskedPointer>> awaiting_asker_;
  const WaitingRequests waiting_;
  RegisterAncestry ancestry_;
};

}  // namespace kv
