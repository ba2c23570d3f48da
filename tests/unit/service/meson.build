unit_tests += {'service': files(
  'packing_test.cc',
)}
