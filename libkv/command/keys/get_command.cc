#include "libkv/command/keys/get_command.h"

#include <algorithm>

#include "libkv/base/hash.h"
#include "libkv/cli/output.h"
#include "libkv/cli/record_reader.h"
#include "libkv/codec/context_codec.h"
#include "libkv/command/bulk/window.h"
#include "libkv/command/context_file.h"
#include "libkv/command/keys/file_tree.h"
#include "libkv/command/keys/shown_record.h"
#include "libkv/command/keys/snapshot_lines.h"
#include "libkv/command/keys/txn_command.h"
#include "libkv/command/session.h"
#include "libkv/frontend/answers.h"

namespace kv {

namespace {

constexpr const char* kSeveralKeys = "several keys need an output format: use -0, --tsv or --jsonl";

bool reads_stdin(const GetOptions& options) {
  return options.keys.size() == 1 && options.keys[0] == "-";
}

bool prints_json(const GetOptions& options) {
  return options.json_lines || options.siblings || options.meta;
}

bool prints_records(const GetOptions& options) {
  return prints_json(options) || options.null || options.tsv || options.snapshot;
}

class Get {
 public:
  /// `context`: where to save it, or null. `tree`: where to write the values as files, or null.
  Get(const GetOptions& options, Session& session, ContextFile* context, FileTree* tree,
      const Messages& messages)
      : options_(options), session_(session), context_(context), tree_(tree), messages_(messages) {}

  ExitCode run() {
    if (tree_ != nullptr || prints_records(options_)) {
      many();
    } else if (reads_stdin(options_)) {
      one_on_stdin();
    } else {
      one(options_.keys[0]);
    }
    if (const Status finished = finish(); !finished) note("", finished.error());
    return code_;
  }

 private:
  /// The context is saved once what it covers is written, and before stdout is closed: a put that
  /// reads to the end of what this get began finds it.
  Status finish() {
    KV_TRY(output_.flush());
    if (context_ != nullptr && seen_) KV_TRY(context_->save(*seen_));
    return output_.finish();
  }

  void note(BytesView key, const Error& error) {
    if (key.empty()) {
      messages_.say(error.what);
    } else if (error.kind == ErrorKind::not_found) {
      messages_.say(key, "no such key");
    } else {
      messages_.say(key, error);
    }
    code_ = combine(code_, exit_code_of(error.kind));
  }

  msg::ClientGet request_for(BytesView key) {
    msg::ClientGet request = session_.request<msg::ClientGet>();
    request.key = SharedBytes::copy_of(key);
    request.r = options_.r.count;
    request.strict = options_.strict;
    return request;
  }

  /// Whether there is something to show; says why not.
  bool is_answered(BytesView key, const msg::GetDone& done) {
    if (done.answer == Answer::ok) return true;
    if (done.answer == Answer::not_found && done.detail.empty()) seen_ = done.record.context;
    note(key, error_of_read(done.answer, done.detail));
    return false;
  }

  /// Without a format there is no telling values apart, so all of stdin must be one key.
  void one_on_stdin() {
    const Result<std::string> key = only_key_on_stdin();
    if (!key) return note("", key.error());
    one(*key);
  }

  static Result<std::string> only_key_on_stdin() {
    DescriptorSource source(0, "stdin");
    const auto reader =
        make_record_reader(source, {.format = RecordFormat::lines, .keys_only = true});
    std::optional<std::string> key;
    while (true) {
      KV_ASSIGN(const std::optional<ReadRecord> read, reader->next());
      if (!read && !key) return fail(ErrorKind::invalid, "no key on stdin");
      if (!read) return std::move(*key);
      if (key) return fail(ErrorKind::invalid, kSeveralKeys);
      if (const auto* bad = std::get_if<BadRecord>(&*read))
        return fail(ErrorKind::invalid, reader->place_text(bad->place) + ": " + bad->reason);
      key = std::string(std::get<KeyValue>(*read).key);
    }
  }

  void one(const std::string& key) {
    const msg::GetDone done = session_.client().get(request_for(key));
    if (!is_answered(key, done)) return;
    if (done.record.siblings.size() > 1) {
      note(key, {ErrorKind::conflict, std::to_string(done.record.siblings.size()) +
                                          " siblings; --siblings shows them, and a put with "
                                          "their --context resolves them"});
      return;
    }
    Status written = output_.write(done.record.siblings[0].value.view());
    if (written) written = output_.close_line();
    if (!written) return note("", written.error());
    seen_ = done.record.context;
  }

  void many() {
    const bool json = prints_json(options_);
    const RecordFormat format = json            ? RecordFormat::json_lines
                                : options_.null ? RecordFormat::nul
                                                : RecordFormat::tsv;
    RecordWriter writer = RecordWriter::to_stdout(output_, format);
    // Keys on stdin make this a part of a pipeline: what comes behind must learn what is missing.
    const auto leave_out = [&](const std::string& key) {
      if (reads_stdin(options_) && tree_ == nullptr)
        static_cast<void>(writer.write_without_value(key));
    };
    const auto put_out = [&](const std::string& key, const Record& record) {
      if (tree_ != nullptr) return tree_->write(key, record);
      const KeyspaceName origin = session_.origin();
      return show(
          key, record,
          {options_.siblings, options_.meta, json ? &origin : nullptr, false, snapshot_field_},
          writer);
    };
    const auto take = [&](const std::string& key, const ClientReply& reply) {
      const auto& done = std::get<msg::GetDone>(reply);
      if (!is_answered(key, done)) {
        const bool is_missing = done.answer == Answer::not_found && done.detail.empty();
        if (!is_missing) leave_out(key);
        return;
      }
      const Status shown = put_out(key, done.record);
      if (!shown) {
        leave_out(key);
        return note(key, shown.error());
      }
      seen_ = done.record.context;
    };
    Window<std::string> window(session_.client(), take);
    std::vector<std::string> together;
    const auto wait_for = [&](int input) {
      window.work_until_readable(input);
      // Whoever gives keys one by one wants to see their values.
      if (window.empty()) {
        if (const Status flushed = output_.flush(); !flushed) note("", flushed.error());
      }
    };
    const auto ask = [&](BytesView key) {
      if (!options_.snapshot) {
        window.add(std::string(key), request_for(key));
      } else if (together.size() <= limits::transaction_keys_max) {
        together.emplace_back(key);
      }
    };
    if (reads_stdin(options_)) {
      read_keys(ask, wait_for, writer);
    } else {
      for (const std::string& key : options_.keys) ask(key);
    }
    window.finish();
    if (!together.empty()) {
      const Status read = read_together(together, take);
      if (!read) {
        writer.miss();
        note("", read.error());
      }
    }
    if (tree_ != nullptr) return;
    if (const Status ended = writer.finish(); !ended) note("", ended.error());
  }

  template <typename Take>
  Status read_together(const std::vector<std::string>& keys, const Take& take) {
    if (keys.size() > limits::transaction_keys_max)
      return fail(ErrorKind::invalid, "the snapshot is over the limit of " +
                                          std::to_string(limits::transaction_keys_max) + " keys");
    KV_ASSIGN(std::vector<msg::KeyRecord> snapshot, read_snapshot(session_, keys));
    SnapshotLine line = first_line_of(snapshot);
    for (msg::KeyRecord& row : snapshot) {
      snapshot_field_ = snapshot_text(line);
      ++line.index;
      msg::GetDone done;
      done.answer = row.record.siblings.empty() ? Answer::not_found : Answer::ok;
      done.record = std::move(row.record);
      take(std::string(row.key.view()), std::move(done));
    }
    return {};
  }

  template <typename Ask, typename WaitFor>
  void read_keys(Ask&& ask, WaitFor&& wait_for, RecordWriter& writer) {
    DescriptorSource source(0, "stdin");
    source.while_waiting(wait_for);
    RecordFormat format = RecordFormat::lines;
    if (options_.null) format = RecordFormat::nul;
    if (options_.json_lines) format = RecordFormat::json_lines;
    if (options_.tsv) format = RecordFormat::tsv;
    const auto reader = make_record_reader(source, {.format = format, .keys_only = true});
    while (true) {
      Result<std::optional<ReadRecord>> read = reader->next();
      if (!read) {
        writer.miss();
        return note("", read.error());
      }
      if (!*read) return;
      if (const auto* bad = std::get_if<BadRecord>(&**read)) {
        writer.miss();
        note("", {ErrorKind::invalid, reader->place_text(bad->place) + ": " + bad->reason});
      } else {
        ask(std::get<KeyValue>(**read).key);
      }
    }
  }

  const GetOptions& options_;
  Session& session_;
  ContextFile* const context_;
  FileTree* const tree_;
  const Messages& messages_;
  Output output_;
  std::optional<CausalContext> seen_;  ///< Of what was shown, or is not there.
  std::string snapshot_field_;  ///< Of the key that is being shown; empty without --snapshot.
  ExitCode code_ = ExitCode::done;
};

Status check(const GetOptions& options) {
  if (options.null + options.json_lines + options.tsv > 1)
    return fail(ErrorKind::invalid, "-0, --jsonl and --tsv exclude each other");
  if (options.keys.size() > 1 && std::ranges::count(options.keys, "-") > 0)
    return fail(ErrorKind::invalid,
                "- reads the keys from stdin, and cannot be combined with other keys: give one or "
                "the other");
  if (options.to && (options.siblings || options.meta || options.context_to))
    return fail(ErrorKind::invalid,
                "--to cannot be combined with --siblings, --meta or --context-to");
  if (options.snapshot && options.r.count != 0)
    return fail(ErrorKind::invalid, "--snapshot always reads a majority: remove --r");
  if (options.tsv && (options.siblings || options.meta))
    return fail(ErrorKind::invalid, "--siblings and --meta print JSON Lines: remove --tsv");
  if (options.context_to && (options.keys.size() != 1 || reads_stdin(options)))
    return fail(ErrorKind::invalid, "--context-to takes one key");
  if (options.keys.size() > 1 && !prints_records(options) && !options.to)
    return fail(ErrorKind::invalid, kSeveralKeys);
  return {};
}

/// Empty from here on, whatever fails: an older read's context would be taken for this one's.
Result<std::unique_ptr<ContextFile>> open_context(const GetOptions& options) {
  if (!options.context_to) return nullptr;
  KV_ASSIGN(auto file, ContextFile::open(*options.context_to));
  KV_TRY(file->clear());
  return file;
}

Result<ExitCode> get(const GetOptions& options, const ClientFlags& flags,
                     const Messages& messages) {
  KV_TRY(check(options));
  KV_ASSIGN(const auto context, open_context(options));
  KV_ASSIGN(Session session, Session::open(flags));
  std::optional<FileTree> tree;
  if (options.to) {
    KV_ASSIGN(tree, FileTree::open(*options.to));
  }
  return Get(options, session, context.get(), tree ? &*tree : nullptr, messages).run();
}

}  // namespace

ExitCode run_get(const GetOptions& options, const ClientFlags& flags, const Messages& messages) {
  const Result<ExitCode> code = get(options, flags, messages);
  if (code) return *code;
  messages.say(code.error().what);
  return exit_code_of(code.error().kind);
}

}  // namespace kv
