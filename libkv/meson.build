# Compiled against these, linked against none: a static library hands its libraries on to whatever
# links it, and a plumbing command must not inherit libzmq.
libkv_libraries = [threads, sqlite, xxhash, lz4, zstd, zmq, sodium, fmt, spdlog, json, uring, lua, libmd,
  hiredis, microhttpd]
libkv_headers = []
foreach library : libkv_libraries
  libkv_headers += library.partial_dependency(compile_args: true, includes: true)
endforeach

# Files with planted bugs come first in each room, so that few others share a unit with them: a compiler's
# cache then has the rest from the other build.
fs = import('fs')
bug_carriers = []
foreach path : run_command('grep', '-rl', 'KV_PLANTED(', '.', check: true).stdout().strip().split('\n')
  bug_carriers += fs.name(path)
endforeach

plumbing_is_static = not get_option('planted') and get_option('b_sanitize') == 'none'

# A static library a room, each after those it is linked with: the rooms it may include (README.md, checked by
# tests/include_test). A test of one room builds no more than that takes. Each room's folder appends to its
# list: room_sources += files(...).
libkv_rooms = {}
foreach room : [
    ['base', []],
    ['model', ['base']],
    ['ring', ['model']],
    ['codec', ['ring']],
    ['protocol/messages', ['ring']],
    ['protocol', ['protocol/messages']],
    ['meta', ['base']],
    ['storage', ['meta']],

    ['transport', ['base']],
    ['wire', ['codec', 'protocol/messages', 'transport']],
    ['service', ['wire', 'protocol', 'meta']],
    ['coordinator', ['service']],
    ['node', ['service', 'storage']],
    ['gossip', ['service']],
    ['repair', ['service']],
    ['zmtp', ['transport']],
    ['net', ['zmtp']],
    ['client', ['zmtp', 'wire']],
    ['cli', ['base']],
    ['command', ['client', 'protocol', 'cli']],
    ['inspect', ['node', 'command']],
    ['recover', ['node', 'gossip', 'command']],
    ['gateway', ['command', 'net']],
    ['gateway/redis', ['gateway']],
    ['gateway/http', ['gateway']]]
  room_sources = []
  subdir(room[0])
  sources = []
  others = []
  foreach source : room_sources
    if fs.name(source) in bug_carriers
      sources += source
    else
      others += source
    endif
  endforeach
  lower_rooms = []
  foreach name : room[1]
    lower_rooms += libkv_rooms[name]
  endforeach
  libkv_rooms += {room[0]: static_library('kv_' + room[0].replace('/', '_'), sources + others,
    # Each file alone: the linker takes the ones that a program needs, and not all have spdlog and liburing.
    override_options: plumbing_is_static and room[0] == 'base' ? ['unity=off'] : [],
    include_directories: root, dependencies: libkv_headers, link_with: lower_rooms)}
endforeach
# From these one comes to all others. The linker takes what a program uses.
libkv = [libkv_rooms['coordinator'], libkv_rooms['recover'], libkv_rooms['repair'], libkv_rooms['net'],
  libkv_rooms['inspect'], libkv_rooms['gateway/redis'], libkv_rooms['gateway/http']]

# What a daemon or a test links.
libkv_dep = declare_dependency(link_with: libkv, include_directories: root,
  dependencies: libkv_libraries)
# What a plumbing command links, statically: neither libzmq nor spdlog nor fmt.
libkv_plumbing_dep = declare_dependency(link_with: libkv, include_directories: root,
  dependencies: [threads, dependency('libxxhash', static: true),
    dependency('libsodium', static: true), json])
