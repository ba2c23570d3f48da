unit_tests += {'recover': files(
  'recovery_test.cc',
)}
