lua_sources = ''
foreach name : ['bit', 'cjson', 'cmsgpack', 'prelude', 'struct']
  lua_sources += '{"' + name + '", R"lua(' + import('fs').read(name + '.lua') + ')lua"},\n'
endforeach
configure_file(input: 'lua_sources.h.in', output: 'lua_sources.h', configuration: {'SOURCES': lua_sources})
