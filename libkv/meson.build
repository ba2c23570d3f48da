# Compiled against these, linked against none: a static library hands its libraries on to whatever
# links it, and a plumbing command must not inherit libzmq.
libkv_libraries = [threads, sqlite, xxhash, lz4, zstd, zmq, sodium, json, uring, lua, libmd,
  hiredis, microhttpd, gnutls]
libkv_headers = []
foreach library : libkv_libraries
  libkv_headers += library.partial_dependency(compile_args: true, includes: true)
endforeach

# -O1 takes a quarter less time to compile than -O2.
cold_options = get_option('optimization') == '2' ? ['optimization=1'] : []

# Each folder is a static library, and is listed after the folders that it may include (README.md, checked by
# tests/include_test). A folder's meson.build appends its files to these lists:
#
#   room_sources       the usual case
#   cold_sources       code that no get, put or scan runs, which is optimised less
#   separate_sources   files that stay out of the unity build, so that the linker can leave each of them out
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
    ['peers', ['protocol/messages']],
    ['wire', ['codec', 'protocol/messages', 'transport']],
    ['service', ['wire', 'protocol', 'meta']],
    ['coordinator', ['service', 'peers']],
    ['node', ['service', 'storage']],
    ['gossip', ['service']],
    ['repair', ['service']],
    ['zmtp', ['transport']],
    ['net', ['zmtp']],
    ['client', ['zmtp', 'wire', 'peers']],
    ['cli', ['base']],
    ['frontend', ['client', 'cli']],
    ['db', ['frontend']],
    ['command', ['frontend', 'protocol']],
    ['inspect', ['node', 'command']],
    ['recover', ['node', 'gossip', 'command']],
    ['gateway', ['command', 'net']],
    ['gateway/redis', ['gateway']],
    ['gateway/http', ['gateway']]]
  room_sources = []
  cold_sources = []
  separate_sources = []
  subdir(room[0])
  name = 'kv_' + room[0].replace('/', '_')
  parts = []
  foreach part : [['', room_sources, []], ['_cold', cold_sources, cold_options],
                  ['_separate', separate_sources, ['unity=off']]]
    if part[1].length() > 0
      parts += static_library(name + part[0] + '_objects', part[1], override_options: part[2],
        include_directories: root, dependencies: libkv_headers, build_by_default: false)
    endif
  endforeach
  lower_rooms = []
  foreach lower : room[1]
    lower_rooms += libkv_rooms[lower]
  endforeach
  libkv_rooms += {room[0]: static_library(name, link_whole: parts, link_with: lower_rooms)}
endforeach
# From these one comes to all others. The linker takes what a program uses.
libkv = [libkv_rooms['coordinator'], libkv_rooms['recover'], libkv_rooms['repair'], libkv_rooms['net'],
  libkv_rooms['inspect'], libkv_rooms['gateway/redis'], libkv_rooms['gateway/http']]

# A test links all folders. A program names its own, so that building it compiles no others.
libkv_dep = declare_dependency(link_with: libkv, include_directories: root,
  dependencies: libkv_libraries)
# Some systems have no static libraries. Their commands are linked dynamically, and start more slowly.
has_static_libraries = compiler.links('int main() {}', args: ['-static', '-lxxhash', '-lsodium'],
  name: 'static xxhash and sodium')
# What a plumbing command links. That excludes libzmq.
libkv_plumbing_dep = declare_dependency(include_directories: root,
  dependencies: [threads, dependency('libxxhash', static: has_static_libraries),
    dependency('libsodium', static: has_static_libraries), json])
