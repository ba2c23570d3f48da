unit_tests += {'repair': files(
  'repair_settings_test.cc',
  'machines/anti_entropy_test.cc',
  'machines/calls_test.cc',
  'machines/damaged_copies_test.cc',
  'machines/hint_replay_test.cc',
  'machines/mover_test.cc',
  'machines/partition_exchange_test.cc',
  'machines/purger_test.cc',
  'machines/round_queue_test.cc',
)}
