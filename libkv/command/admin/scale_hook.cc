#include "libkv/command/admin/scale_hook.h"

#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

#include <sys/stat.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "libkv/cli/units.h"
#include "libkv/command/descendants.h"
#include "libkv/command/filter.h"

namespace kv {

namespace {

/// The settings may lie in a directory such as /tmp, where anybody can put programs beside them.
/// Errors: invalid, if `path` is a link, or others than root, this user and the owner of the
/// settings can change it.
Status check_trusted(const std::string& path, const std::string& settings_file) {
  struct stat hook = {}, settings = {};
  if (::lstat(path.c_str(), &hook) == 0 && ::stat(settings_file.c_str(), &settings) == 0) {
    const uid_t owner = hook.st_uid;
    const bool has_trusted_owner = owner == 0 || owner == ::geteuid() || owner == settings.st_uid;
    if (has_trusted_owner && !S_ISLNK(hook.st_mode) && (hook.st_mode & (S_IWGRP | S_IWOTH)) == 0)
      return {};
  }
  return fail(ErrorKind::invalid, path +
                                      ": other users can change these hooks, or it is a link: "
                                      "chown or chmod it, or use --hooks");
}

}  // namespace

Result<HookDirectory> HookDirectory::find(const std::optional<std::string>& named,
                                          const std::string& settings_file) {
  if (named) return HookDirectory{*named, ""};
  // Without a slash in the path, the prefix is empty.
  const std::string beside = settings_file.substr(0, settings_file.rfind('/') + 1) + "scale.d";
  if (::access(settings_file.c_str(), F_OK) != 0 || ::access(beside.c_str(), F_OK) != 0)
    return HookDirectory();
  KV_TRY(check_trusted(beside, settings_file));
  return HookDirectory{beside, settings_file};
}

ScaleHook::ScaleHook(HookDirectory directory, const std::string& name, Duration timeout)
    : directory_(std::move(directory)), path_(directory_.path + "/" + name), timeout_(timeout) {}

bool ScaleHook::is_configured() const {
  if (directory_.path.empty()) return false;
  return directory_.settings_file.empty() || ::access(path_.c_str(), F_OK) == 0 || errno != ENOENT;
}

Status ScaleHook::check() const {
  if (::access(path_.c_str(), X_OK) != 0 && ::access(path_.c_str(), R_OK) != 0)
    return fail(ErrorKind::io, "the hook " + path_ + " cannot be run: " + std::strerror(errno));
  if (directory_.settings_file.empty()) return {};
  KV_TRY(check_trusted(directory_.path, directory_.settings_file));
  return check_trusted(path_, directory_.settings_file);
}

Status ScaleHook::start(const std::string& argument, Instant now) {
  KV_TRY(check());
  // A hook without the permission to execute is run by the program of its #! line, or by sh.
  const char* const command = R"(test -x "$1" && exec "$@"
    IFS= read -r first <"$1"
    case $first in '#!'*) exec ${first#??} "$@" ;; *) exec sh "$@" ;; esac)";
  KV_ASSIGN(process_, start_in_background({command, {path_, argument}, 0, "the hook " + path_}));
  started_ = now;
  was_killed_ = false;
  return {};
}

std::optional<ScaleHook::Exit> ScaleHook::poll(Instant now) {
  if (!is_running()) return std::nullopt;
  int status = 0;
  if (::waitpid(process_, &status, WNOHANG) == 0) {
    if (now - started_ < timeout_) return std::nullopt;
    // Stopped first, so that it starts no further command while its children are listed.
    ::kill(process_, SIGSTOP);
    signal_processes(descendants_of(process_, ::getsid(0)), ::getpgrp(), SIGKILL);
    ::kill(process_, SIGKILL);
    was_killed_ = true;
    return std::nullopt;
  }
  process_ = 0;
  if (was_killed_ && WIFSIGNALED(status))
    return Exit{fail(ErrorKind::io, "the hook " + path_ + " was killed after " +
                                        format_duration(timeout_) +
                                        ": raise --hook-timeout if it needs longer")};
  return Exit{check_wait_status(status, "the hook " + path_),
              WIFEXITED(status) && WEXITSTATUS(status) == EX_TEMPFAIL};
}

}  // namespace kv
