unit_tests += {'storage': files(
  'check/engine_check_test.cc',
  'engines/arbitrary_trace.cc',
  'engines/compaction_pace_test.cc',
  'engines/compaction_rests_test.cc',
  'engines/drop_range_test.cc',
  'engines/engine_damage_test.cc',
  'engines/engine_full_disk_test.cc',
  'engines/engine_memory_test.cc',
  'engines/engine_missing_files_test.cc',
  'engines/engine_model_test.cc',
  'engines/engine_open_test.cc',
  'engines/engine_pace_test.cc',
  'engines/engine_replay.cc',
  'engines/engine_tidy_test.cc',
  'engines/engine_trace.cc',
  'engines/large_values_test.cc',
  'engines/last_level_test.cc',
  'engines/table_ingest_test.cc',
  'engines/log_replay_test.cc',
  'engines/open_tables_test.cc',
  'engines/write_pace_test.cc',
  'file_names_test.cc',
  'levels/compaction_picker_test.cc',
  'levels/merging_iterator_test.cc',
  'levels/version_test.cc',
  'log/commit_log_test.cc',
  'log/log_recovery_test.cc',
  'log/log_survey_test.cc',
  'log/log_records_test.cc',
  'log/log_segment_test.cc',
  'log/log_tail_test.cc',
  'log_cut_test.cc',
  'memory/block_pool_test.cc',
  'range_drops_test.cc',
  'table/block_test.cc',
  'table/compression_test.cc',
  'table/ghost_names_test.cc',
  'table/sstable_test.cc',
  'table/table_format_test.cc',
  'table/table_index_test.cc',
  'table/table_walk_test.cc',
)}
# What of the engine reads beside writes, flushes and compactions: a program of its own, so that it can be
# run alone under the thread sanitizer.
unit_tests += {'storage_threads': files(
  'engines/engine_reads_test.cc',
  'engines/engine_threads_test.cc',
  'levels/table_cache_test.cc',
  'memtable/fingerprint_tree_test.cc',
  'memtable/memtable_test.cc',
  'table/block_cache_test.cc',
)}

if get_option('yardsticks')
  rocksdb = compiler.find_library('rocksdb', has_headers: 'rocksdb/db.h', required: false)
  if not rocksdb.found()
    error('rocksdb is missing; scripts/bootstrap --yardsticks installs it')
  endif
  test('unit-storage-yardstick', executable('unit_storage_yardstick',
      files('engines/arbitrary_trace.cc', 'engines/engine_replay.cc', 'engines/engine_trace.cc',
        'engines/engine_yardstick_test.cc'),
      dependencies: [kv_sim_world_dep, kv_memory_engine_dep, libkv_dep, gtest, gtest_main, rapidcheck, rocksdb]),
    protocol: 'gtest', suite: 'unit', timeout: hang_seconds)
endif
