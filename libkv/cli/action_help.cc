#include "libkv/cli/action_help.h"

#include <algorithm>

#include "libkv/cli/options.h"

namespace kv {

namespace {

/// Returns the action's entry for the option, or null.
const std::string* entry_for(const Option& option, const ActionHelp& action) {
  const auto found = std::ranges::find_if(action.options, [&option](const std::string& entry) {
    return entry.substr(0, entry.find(':')) == option.names;
  });
  return found != action.options.end() ? &*found : nullptr;
}

const ActionHelp* action_among(const std::vector<std::string>& words, const Program& program,
                               const std::vector<ActionHelp>& actions) {
  for (size_t i = 0; i < words.size(); ++i) {
    const auto option = std::ranges::find(program.options, words[i], &Option::names);
    if (option != program.options.end() && !option->value_name.empty()) ++i;
    if (option != program.options.end() || words[i].starts_with('-')) continue;
    const auto action = std::ranges::find(actions, words[i], &ActionHelp::name);
    return action != actions.end() ? &*action : nullptr;
  }
  return nullptr;
}

std::string help_of_action(const Program& program, const std::vector<ActionHelp>& actions,
                           const ActionHelp& action) {
  Program narrowed{.name = program.name + ' ' + action.name,
                   .summary = action.summary,
                   .examples = action.examples,
                   .notes = program.notes};
  if (!action.arguments.empty()) narrowed.name += ' ' + action.arguments;
  for (Option option : program.options) {
    const std::string* entry = entry_for(option, action);
    const auto lists_it = [&option](const ActionHelp& each) {
      return entry_for(option, each) != nullptr;
    };
    if (entry == nullptr && std::ranges::any_of(actions, lists_it)) continue;
    if (entry != nullptr && *entry != option.names)
      option.help = entry->substr(option.names.size() + 2);
    narrowed.options.push_back(std::move(option));
  }
  std::string text = help_text(narrowed);
  if (!action.details.empty()) text.insert(text.find("options:\n"), action.details + "\n\n");
  return text;
}

}  // namespace

std::string help_text(const Program& program, const std::vector<ActionHelp>& actions,
                      const std::vector<std::string>& words) {
  if (const ActionHelp* action = action_among(words, program, actions))
    return help_of_action(program, actions, *action);
  std::string list = "actions (" + program.name + " ACTION --help explains each):\n";
  for (const ActionHelp& action : actions)
    append_help_entry(action.name + ' ' + action.arguments, action.summary, &list);
  std::string text = help_text(program);
  return text.insert(text.find("options:\n"), list + '\n');
}

std::optional<ExitCode> parse_command_line(const Program& program,
                                           const std::vector<ActionHelp>& actions, int argc,
                                           const char* const* argv) {
  return parse_command_line(program, argc, argv, [&] {
    return help_text(program, actions, std::vector<std::string>(argv + 1, argv + argc));
  });
}

}  // namespace kv
