project('kv', 'cpp',
  version: '0.8.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0.0',
  default_options: [
    'warning_level=3',
    'buildtype=debugoptimized',
    'b_ndebug=false',
    'default_library=static',
    'strip=true',
    # Without dpkg-dev, meson would choose lib64, where Debian's pkg-config does not look.
    'libdir=lib',
    # Most of the compiler's time goes into headers and their templates, so the files of a folder are compiled
    # as one. With -Dunity=off, a small change recompiles less.
    'unity=on',
    'unity_size=48',
  ])

fs = import('fs')
compiler = meson.get_compiler('cpp')
if compiler.get_id() == 'gcc' and compiler.version().version_compare('<16')
  error('kv needs GCC 16 or newer, and this is GCC ' + compiler.version() + ': name a newer one in CXX')
endif
# The option cpp_std of meson 1.0 does not know this standard.
standard = '-std=c++23'
add_project_arguments(standard, language: 'cpp')
# With these, the programs also run on hosts whose C++ runtime is older than the compiler's. libzmq keeps using the
# host's runtime, because the programs do not export theirs.
if get_option('b_sanitize') == 'none'
  add_project_link_arguments('-static-libstdc++', '-static-libgcc', '-Wl,--exclude-libs,ALL', language: 'cpp')
endif
add_project_arguments(
  compiler.get_supported_arguments([
    '-Wconversion', '-Wshadow', '-fno-omit-frame-pointer',
    # The rooms are position-independent code. Without this, g++ inlines none of their functions into
    # another, since a shared library might replace it.
    '-fno-semantic-interposition',
    # On x86, g++ clears and copies a message with `rep stos` and `rep movs`, which start slowly.
    '-mstringop-strategy=libcall',
    # A folder is one object file. With these, a static command gets only the functions that it uses.
    '-ffunction-sections', '-fdata-sections',
    # A unity build includes .cc files whose classes have members of file-local types.
    '-Wno-subobject-linkage',
  ]),
  language: 'cpp')
add_project_arguments('-DMSGPACK_NO_BOOST', '-DTOML_HEADER_ONLY=1',
  '-DKV_VERSION="@0@"'.format(meson.project_version()), language: 'cpp')
if get_option('b_sanitize') != 'none'
  # g++ sees uninitialised variants where a sanitizer's checks stand between.
  add_project_arguments(compiler.get_supported_arguments('-Wno-maybe-uninitialized'),
    language: 'cpp')
endif
if get_option('fuzzers')
  # What libkv does must be seen by the fuzzer, not only what the target does.
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'cpp')
endif
if get_option('planted')
  add_project_arguments('-DKV_PLANTED_BUGS=1', language: 'cpp')
endif

threads = dependency('threads')
sqlite = dependency('sqlite3')
xxhash = dependency('libxxhash')
lz4 = dependency('liblz4')
zstd = dependency('libzstd')
zmq = dependency('libzmq', version: '>=4.3')
sodium = dependency('libsodium')
json = dependency('nlohmann_json')
# For the gateways alone.
lua = dependency('lua5.1', 'lua-5.1', 'lua51', version: ['>=5.1.5', '<5.2'])
libmd = dependency('libmd')
hiredis = dependency('hiredis')
microhttpd = dependency('libmicrohttpd')
gnutls = dependency('gnutls')
uring = dependency('liburing', version: '>=2.2', required: get_option('uring'))

foreach header : ['msgpack.hpp', 'CLI/CLI.hpp', 'zmq.hpp', 'toml++/toml.h', 'tsl/robin_map.h']
  if not compiler.has_header(header)
    error('the header ' + header + ' is missing; scripts/bootstrap installs what is needed')
  endif
endforeach

root = include_directories('.')
subdir('libkv')
# For programs of others, which have kv as a subproject (examples/client).
client_args = [standard, '-DMSGPACK_NO_BOOST']
kv_client_dep = declare_dependency(link_with: libkv_rooms['db'], include_directories: root,
  compile_args: client_args, dependencies: [threads, xxhash, sodium])
if meson.is_subproject()
  subdir_done()
endif
programs = []
# The programs of a cluster without gateways, and the commands that talk to it.
core_programs = []
# Planted bugs are for the C++ tests alone.
ships = not get_option('planted')
subdir('daemons')
subdir('bin')

# The installed client. An installed archive also gets the objects of the libraries below it.
client_library = static_library('kv-client', link_with: libkv_rooms['db'], link_whole: libkv_rooms['db'],
  install: true, build_by_default: ships)
foreach folder : ['base', 'model', 'ring', 'codec', 'protocol/messages', 'transport', 'peers', 'wire', 'zmtp',
                  'client', 'db']
  headers = run_command('find', 'libkv' / folder, '-maxdepth', '1', '-name', '*.h', check: true).stdout()
  install_headers(headers.split(), subdir: 'kv/libkv' / folder)
endforeach
import('pkgconfig').generate(name: 'kv', description: 'The C++ client of the kv key-value store',
  subdirs: 'kv', extra_cflags: client_args, libraries: ['-L${libdir}', '-lkv-client', '-pthread'],
  requires: ['libsodium', 'libxxhash'])
prefix = get_option('prefix')
meson.add_install_script('scripts/finish-install', prefix / get_option('libdir'), prefix / get_option('datadir'),
  prefix / get_option('mandir'))

# Everything that is installed and has to be compiled.
alias_target('programs', programs, client_library)
alias_target('core', core_programs)
# has_header() would remember a missing header for good.
with_tests = get_option('tests')
if with_tests and not (dependency('gtest', required: false).found() and
                       run_command(compiler.cmd_array(), '-E', '-x', 'c++', '-include',
                         'rapidcheck/Check.h', '/dev/null', check: false).returncode() == 0)

  message('The tests are not built: GoogleTest or RapidCheck is missing.')
  with_tests = false
endif
if with_tests
  subdir('tests')
endif
subdir('scripts')
subdir('scripts/completions')
subdir('monitoring')
subdir('docs')
subdir('man')
# The programs look for their settings in /etc/kv. An installation into a user's directory leaves /etc alone.
if prefix.startswith('/usr') or prefix.startswith('/opt')
  install_emptydir('/etc/kv')
endif
if with_tests
  # The tests of commands and clusters run these.
  alias_target('processes', programs + manual + helpers, client_library)
endif
