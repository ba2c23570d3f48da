# Needs libgrpc++-dev, libprotobuf-dev, protobuf-compiler and protobuf-compiler-grpc.
protoc = find_program('protoc')
etcd_interface = custom_target('etcd-interface', input: 'kv.proto',
  output: ['kv.pb.cc', 'kv.pb.h', 'kv.grpc.pb.cc', 'kv.grpc.pb.h'],
  command: [protoc, '--proto_path=@CURRENT_SOURCE_DIR@', '--cpp_out=@OUTDIR@',
    '--grpc_out=@OUTDIR@',
    '--plugin=protoc-gen-grpc=' + find_program('grpc_cpp_plugin').full_path(), '@INPUT@'])
# What is generated has warnings.
etcd_interface_lib = static_library('etcd-interface', etcd_interface, cpp_args: '-w',
  dependencies: dependency('grpc++'))
foreach name : ['etcd_bench', 'coordination_bench']
  executable(name, name + '.cc', etcd_interface[1], etcd_interface[3],
    link_with: [etcd_interface_lib, libkv_rooms['db']],
    dependencies: [libkv_dep, dependency('grpc++').as_system(), dependency('protobuf').as_system()],
    # Abseil includes <ciso646>, which warns.
    cpp_args: '-Wno-cpp', override_options: ['unity=off'])
endforeach
