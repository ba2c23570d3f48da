unit_tests += {'client': files('client_test.cc', 'numbered_table_test.cc')}
