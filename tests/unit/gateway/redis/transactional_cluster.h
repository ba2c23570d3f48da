// A fake cluster, and a fixture that sends it Redis commands through the whole gateway.
#pragma once

#include <sstream>

#include <gtest/gtest.h>

#include "libkv/gateway/redis/connection/conversation.h"
#include "libkv/protocol/messages/detail_codes.h"
#include "libkv/protocol/messages/transaction_request.h"

namespace kv::redis {

/// A keyspace with transactions, whose requests the test carries out one at a time.
class TransactionalCluster final : public ClusterLink {
 public:
  void send(ClientMessage request, std::function<void(ClientReply)> done) override {
    sent.emplace_back(std::move(request), std::move(done));
  }
  bool has_waiting(std::string_view keyspace) override {
    return keyspace == "redis" && sent.size() >= window;
  }
  Instant now() override { return time; }
  Duration processor_time() override { return {}; }
  WallTime wall() override { return wall_time_of(time.time_since_epoch() / 1us); }

  void store(const std::string& key, BytesView value) {
    values[key] = value;
    versions_[key] = {1, ++writes_};
  }
  ClientReply carry_out(const ClientMessage& request) {
    if (const auto* txn = std::get_if<msg::ClientTxn>(&request)) {
      EXPECT_TRUE(check_transaction(*txn, SIZE_MAX));
      if (txn->continues != PutId()) held.clear();
      msg::PutDone done = apply(txn->keys);
      if (!txn->holds || done.answer != Answer::ok) return done;
      for (const msg::TxnKey& each : txn->keys) held.emplace(each.key.view());
      done.context = context_of({2, ++writes_});
      return done;
    }
    if (const auto* scan = std::get_if<msg::ClientScan>(&request)) return page_for(*scan);
    if (const auto* put = std::get_if<msg::ClientPut>(&request)) {
      const auto action = put->tombstone ? msg::TxnAction::remove : msg::TxnAction::put;
      return apply(
          {{put->key, action, put->value, {}, put->expires_at, put->condition, put->version}},
          true);
    }
    const msg::PutDone read = apply({{std::get<msg::ClientGet>(request).key}});
    msg::GetDone done;
    done.answer = read.answer;
    if (read.answer == Answer::ok) done.record = read.records[0].record;
    return done;
  }

  std::vector<std::pair<ClientMessage, std::function<void(ClientReply)>>> sent;
  std::map<std::string, std::string> values;
  std::map<std::string, WallTime> expiries;  ///< Only those that were given as moments.
  std::set<std::string> held;                ///< The keys of the present hold.
  std::set<std::string> unavailable;
  size_t window = 1024;
  Round purges = 0;      ///< Reads report it as the version of keys that were never written.
  bool is_full = false;  ///< No key can be created.
  Instant time{1h};

 private:
  msg::ScanDone page_for(const msg::ClientScan& scan) const {
    msg::ScanDone page;
    for (auto each = values.lower_bound(scan.from);
         each != values.end() && (scan.to.empty() || each->first < scan.to); ++each) {
      page.more = page.records.size() == scan.records_max;
      page.next = each->first;
      if (page.more) break;
      page.records.push_back({SharedBytes::copy_of(each->first), {}});
      page.records.back().record.siblings.emplace_back().value = SharedBytes::copy_of(each->second);
    }
    return page;
  }
  msg::PutDone apply(const std::vector<msg::TxnKey>& keys, bool is_put = false) {
    msg::PutDone done;
    for (const msg::TxnKey& each : keys)
      if (each.condition == ConditionKind::version &&
          each.version != versions_[std::string(each.key.view())])
        done.answer = Answer::conflict;
    for (const msg::TxnKey& each : keys)
      if (is_full && each.action == msg::TxnAction::put &&
          !values.contains(std::string(each.key.view()))) {
        done.answer = Answer::denied;
        done.detail = size_limit_text(Keyspace());
      }
    for (const msg::TxnKey& each : keys)
      if (unavailable.contains(std::string(each.key.view()))) done.answer = Answer::unavailable;
    if (done.answer != Answer::ok) return done;
    size_t bytes = 0;
    for (const msg::TxnKey& each : keys) {
      const std::string key(each.key.view());
      // As in the cluster, a put that deletes a missing key makes no new version.
      if (writes(each) &&
          (!is_put || each.action != msg::TxnAction::remove || values.contains(key)))
        store(key, each.value.view());
      if (each.action == msg::TxnAction::remove) values.erase(key);
      if (writes(each)) expiries[key] = each.expires_at;
      done.context = context_of(versions_[key] == Version() ? Version{0, purges} : versions_[key]);
      Record record{RecordKind::linearizable, done.context, {}};
      if (values.contains(key)) {
        Sibling& sibling = record.siblings.emplace_back();
        if (each.action != msg::TxnAction::probe) sibling.value = SharedBytes::copy_of(values[key]);
        if (expiries[key] != WallTime()) sibling.expiry = expiries[key];
      }
      done.records.push_back({each.key, record});
      if (each.action == msg::TxnAction::read) bytes += record.value_bytes();
    }
    if (bytes > limits::transaction_bytes_max) {
      done.answer = Answer::invalid;
      done.detail = "the values to be read are over the limit of 4194304 bytes for a transaction";
    }
    return done;
  }

  KeyVersions versions_;
  uint64_t writes_ = 0;
};

class KeyTransactionTest : public ::testing::Test {
 protected:
  KeyTransactionTest() {
    shared_.check_keyspace = [](const std::string&) { return std::nullopt; };
  }

  void send(const std::string& lines) {
    client_->receive(lines + "\n");
    advance();
  }
  void advance() {
    cluster_.time += 1ms;
    client_->advance();
    shared_.advance();
  }
  /// Carries out the newest request first, which brings out faults of order.
  void step(const std::function<void(ClientReply&)>& before_delivery = [](auto&) {}) {
    if (!cluster_.sent.empty()) {
      const auto [request, done] = std::move(cluster_.sent.back());
      cluster_.sent.pop_back();
      ClientReply reply = cluster_.carry_out(request);
      before_delivery(reply);
      done(reply);
    }
    advance();
  }
  /// Returns the first word of each line of the replies, without the lengths of strings.
  std::string finish() {
    for (int i = 0; i < 100'000 && client_->has_commands_in_flight(); ++i) step();
    EXPECT_TRUE(shared_.queues.is_idle());
    std::istringstream lines{std::string(client_->output())};
    client_->take_output(client_->output().size());
    std::string words;
    for (std::string line; std::getline(lines, line);)
      if (line[0] != '$' || line[1] == '-')
        words.append(words.empty() ? "" : " ").append(line, 0, line.find_first_of(" \r"));
    return words;
  }
  std::string run(const std::string& lines) {
    send(lines);
    return finish();
  }

  using Values = std::map<std::string, std::string>;
  RedisSettings settings_{.gateway = {{}, {}, 1, 64u << 20}, .databases = {"redis"}};
  TransactionalCluster cluster_;
  SharedState shared_{settings_, cluster_, 1};
  std::shared_ptr<Conversation> client_ = std::make_shared<Conversation>(shared_, 1, [] {});
};

}  // namespace kv::redis
