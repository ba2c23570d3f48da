#include "libkv/command/descendants.h"

#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

namespace kv {

namespace {

std::multimap<pid_t, Descendant> processes_by_parent(pid_t own_session) {
  std::multimap<pid_t, Descendant> by_parent;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end;
       entry.increment(error)) {
    std::string stat;
    std::getline(std::ifstream(entry->path() / "stat"), stat, '\0');
    Descendant process;
    pid_t parent = 0, session = 0;
    char state = 0;
    std::istringstream(stat) >> process.id;
    std::istringstream(stat.substr(stat.rfind(')') + 1)) >> state >> parent >> process.group >>
        session;
    process.is_in_session = session == own_session;
    if (process.id > 0 && state != 'Z' && state != 'X') by_parent.emplace(parent, process);
  }
  return by_parent;
}

}  // namespace

std::vector<Descendant> descendants_of(pid_t root, pid_t session) {
  std::multimap<pid_t, Descendant> by_parent = processes_by_parent(session);
  std::vector<Descendant> found{{.id = root, .is_daemon = true}};
  for (size_t parent = 0; parent < found.size(); ++parent) {
    while (const auto child = by_parent.extract(found[parent].id)) {
      child.mapped().is_daemon = found[parent].is_daemon && !child.mapped().is_in_session;
      found.push_back(child.mapped());
    }
  }
  found.erase(found.begin());
  return found;
}

void signal_processes(const std::vector<Descendant>& processes, pid_t shared_group, int signal) {
  // A shell that saw its child die before it got the signal itself would run its next command.
  std::set<pid_t> signalled;
  for (const Descendant& each : processes) {
    const pid_t target = each.group == shared_group || each.group <= 1 ? each.id : -each.group;
    if (!signalled.insert(target).second) continue;
    ::kill(target, signal);
    ::kill(target, SIGCONT);
  }
}

}  // namespace kv
